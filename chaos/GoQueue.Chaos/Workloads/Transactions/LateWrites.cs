using System.Text;
using GoQueue.Core;
using GoQueue.Harness;
using GoQueue.Harness.Clusters;
using GoQueue.History.Bodies;
using GoQueue.History.Events;
using GoQueue.History.Format;

namespace GoQueue.Chaos.Workloads.Transactions;

/// <summary>
/// Simulates a write that the network delays past the end of its transaction (T10). A message is published and aborted, then resent while
/// the same client's next transaction is open. It must not be committed with that transaction.
/// </summary>
internal sealed class LateWrites(Cluster cluster, WorkloadPlan plan, HistoryWriter recorder, string name, double perSecond, Random random)
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(4);

    public async Task RunAsync(CancellationToken stop)
    {
        ClientProcess process = new(recorder);
        await new Pace(perSecond).RunAsync(
            async () =>
            {
                Node node = cluster.Nodes[random.Next(cluster.Nodes.Count)];
                if (await AbortAsync(process, node) is { } aborted)
                {
                    await CommitAsync(process, node, aborted);
                }
            },
            stop
        );
    }

    /// <summary>The publish whose transaction was aborted; null when none was stored.</summary>
    private async Task<object?> AbortAsync(ClientProcess process, Node node)
    {
        if (await BeginAsync(node) is not { } transaction)
        {
            return null;
        }

        (TransactionValue value, object publish) = Plan(process, transaction);
        process.Invoke(Operation.Transaction, value);
        bool isStored = (await PostAsync(node, "publish", publish)).IsOk;
        await PostAsync(node, "abort", transaction);
        process.Aborted(value, ErrorCode.None); // never committed; the next begin also aborts it
        return isStored ? publish : null;
    }

    private async Task CommitAsync(ClientProcess process, Node node, object late)
    {
        if (await BeginAsync(node) is not { } transaction)
        {
            return;
        }

        (TransactionValue value, object publish) = Plan(process, transaction);
        process.Invoke(Operation.Transaction, value);
        bool isStored = (await PostAsync(node, "publish", publish)).IsOk;
        await PostAsync(node, "publish", late);
        if (!isStored)
        {
            await PostAsync(node, "abort", transaction);
            process.Aborted(value, ErrorCode.None);
            return;
        }

        value = value with { CommitSent = recorder.Now };
        NodeRestResponse response = await PostAsync(node, "commit", transaction);
        if (response.IsOk)
        {
            process.Ok(Operation.Transaction, value, node.Id);
        }
        else if (response.Code == ErrorCodes.Name(ErrorCode.TransactionEnded))
        {
            process.Aborted(value, ErrorCode.TransactionEnded);
        }
        else
        {
            process.Unknown(Operation.Transaction, value, response.Code);
        }
    }

    /// <summary>Begins a transaction and returns its identifying request fields, or null on failure.</summary>
    private async Task<Dictionary<string, object>?> BeginAsync(Node node)
    {
        NodeRestResponse response = await PostAsync(node, "begin", new { transactionalId = name, timeoutMs = 10_000 });
        return response.IsOk
            ? response.Body.EnumerateObject().ToDictionary(static field => field.Name, static field => (object)field.Value)
            : null;
    }

    /// <summary>Builds the history value and the request body for one message.</summary>
    private (TransactionValue Value, object Publish) Plan(ClientProcess process, Dictionary<string, object> transaction)
    {
        MessageId message = process.NextMessage();
        int partition = random.Next(plan.Partitions);
        SendValue send = new()
        {
            Topic = plan.Topic,
            Partition = partition,
            Records = [new HistoryRecord(null, message)],
            Producer = name,
        };
        return (
            new TransactionValue { Producer = name, Steps = [new TransactionStep { Send = send }] },
            new Dictionary<string, object>(transaction)
            {
                ["topic"] = plan.Topic,
                ["partition"] = partition,
                ["value"] = Encoding.ASCII.GetString(MessageBody.Create(message, plan.Bytes)),
            }
        );
    }

    private Task<NodeRestResponse> PostAsync(Node node, string what, object body) =>
        cluster.Rest.SendAsync(node, HttpMethod.Post, $"/v1/transactions/{what}", body, WaitTimeout, CancellationToken.None);
}
