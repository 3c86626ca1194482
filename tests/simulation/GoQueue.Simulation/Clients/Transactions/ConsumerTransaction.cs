using GoQueue.Broker.Operations;
using GoQueue.Broker.Transactions;
using GoQueue.Core;
using GoQueue.Metadata.Transactions;

namespace GoQueue.Simulation.Clients.Transactions;

/// <summary>A transaction in which a consumer says what became of messages (T8).</summary>
internal sealed class ConsumerTransaction
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    private readonly ClientWorld world;
    private readonly SimulatedClient client;
    private readonly TransactionReference transaction;

    private ConsumerTransaction(ClientWorld world, SimulatedClient client, TransactionReference transaction)
    {
        this.world = world;
        this.client = client;
        this.transaction = transaction;
    }

    public ProducerIdentity Identity => transaction.Producer;

    /// <summary>Null when none can be begun now.</summary>
    public static async Task<ConsumerTransaction?> BeginAsync(ClientWorld world, SimulatedClient client, int host)
    {
        string id = client.Process.Name;
        ClientAnswer<Result<TransactionImage>> answer = await world.Network.CallAsync(
            client.Process,
            host,
            node => node.Transactions.BeginAsync(new BeginRequest(id, Timeout, "simulated"), CancellationToken.None),
            TimeSpan.FromSeconds(2)
        );
        world.Operations++;
        return answer is { IsKnown: true, Value: { IsOk: true, Value.Current: var current } }
            ? new ConsumerTransaction(world, client, new TransactionReference(id, new ProducerIdentity(current.Producer, current.Epoch)))
            : null;
    }

    /// <summary>Asks until it is known how it ended. False: nothing of it took effect, or nobody can say.</summary>
    public async Task<bool> EndAsync(bool isCommit, Func<int> anyHost)
    {
        while (true)
        {
            ClientAnswer<Result<ProducerIdentity>> answer = await world.Network.CallAsync(
                client.Process,
                anyHost(),
                node => node.Transactions.EndAsync(transaction, isCommit, CancellationToken.None),
                TimeSpan.FromSeconds(2)
            );
            world.Operations++;
            if (answer.IsKnown && (answer.Value.IsOk || !ErrorCodes.IsRetriable(answer.Value.Error.Code)))
            {
                return isCommit && answer.Value.IsOk;
            }

            await Task.Delay(TimeSpan.FromMilliseconds(20), client.Process.Time);
        }
    }
}
