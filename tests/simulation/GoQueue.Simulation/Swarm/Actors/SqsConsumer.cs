using System.Text.Json.Nodes;
using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.Simulation.Swarm.Ledgers;

namespace GoQueue.Simulation.Swarm.Actors;

/// <summary>Receives through the SQS listener, and uses some receipt handles after their visibility timeout.</summary>
internal sealed class SqsConsumer(SwarmWorld world) : Consumer(world, "sqs", Ledger.Main)
{
    private const int ReusedHandles = 12;

    private readonly List<(Message Message, string Handle)> deleted = [];

    public override async Task RunAsync()
    {
        while (true)
        {
            await PauseAsync(50);
            List<(SeenRecord Record, Receipt Receipt, int Attempt)> leased = [];
            object request = new
            {
                MaxNumberOfMessages = 1 + Random.Below(6),
                WaitTimeSeconds = 1,
                VisibilityTimeout = 1,
            };
            Call poll = Ledger.Begin();
            Result<JsonNode> response = await CallAsync(api =>
                new SqsClient(api, Process.Time) { Polled = result => leased = Read(result) }.CallAsync(
                    "ReceiveMessage",
                    World.Topic.Name,
                    request
                )
            );
            Confirm(poll, response.IsOk);
            (Message Message, string Handle)[] batch =
            [
                .. from item in response.IsOk ? response.Value["Messages"]?.AsArray() ?? [] : []
                let handle = (string)item["ReceiptHandle"]!
                let lease = leased.Single(one => handle.StartsWith(one.Receipt.ToString(), StringComparison.Ordinal))
                select (
                    Deliver(lease.Record, poll, Process.Name, 1000, lease.Attempt, Feature.Sqs, Feature.Shared, Feature.Durable),
                    handle
                ),
            ];
            foreach ((Message message, string handle) in batch)
            {
                await WorkAsync();
                await SettleAsync(message, handle, isDeletion: !Uses(Feature.Nack, 4) && !Uses(Feature.DeadLetter, 5));
                await ReuseHandleAsync();
            }
        }
    }

    /// <summary>A forced promotion can give the position of a deleted message to another one.</summary>
    private async Task ReuseHandleAsync()
    {
        foreach ((Message message, string handle) in deleted.Where(one => IsWild && one.Message.IsCut).TakeLast(ReusedHandles).ToArray())
        {
            await SettleAsync(message, handle, isDeletion: true);
        }
    }

    private async Task SettleAsync(Message message, string handle, bool isDeletion)
    {
        object request = new { ReceiptHandle = handle, VisibilityTimeout = Random.Below(4) / 3 };
        Entry entry = new(Group, isDeletion ? Step.Acknowledged : Step.Released, Ledger.Begin());
        message.Entries.Add(entry);
        if (isDeletion)
        {
            Complete(message);
            deleted.Remove((message, handle));
            deleted.Add((message, handle));
        }

        string operation = isDeletion ? "DeleteMessage" : "ChangeMessageVisibility";
        Confirm(
            entry.Call,
            (await CallAsync(api => new SqsClient(api, Process.Time).CallAsync(operation, World.Topic.Name, request))).IsOk
        );
    }
}
