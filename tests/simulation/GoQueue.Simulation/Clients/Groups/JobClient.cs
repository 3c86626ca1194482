using GoQueue.Broker;
using GoQueue.Broker.Delayed;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Topics;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Core.Scheduling;
using GoQueue.History.Events;
using GoQueue.History.Format;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;
using GoQueue.Simulation.Hosts;

namespace GoQueue.Simulation.Clients.Groups;

/// <summary>
/// Runs a queue whose messages have one attempt and whose workers wait in long polls. The history shows a missed wake-up as Q15, and an
/// attempt without a delivery as Q16. Each poll is recorded on its node, so that its outcome is known even if the response is lost.
/// </summary>
internal sealed class JobClient(ClientWorld world, int number) : QueueClient(world, number, "jobs")
{
    public const string Topic = "jobs";
    private const string Group = "job-workers";
    private const int Partitions = 3;
    private const int Workers = 6;

    private static readonly TimeSpan Lease = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan Wait = TimeSpan.FromMilliseconds(1500);

    private readonly List<(ClientHistory.RecordedCall Call, BrokerApi Node)> running = [];
    private TopicId topic;
    private bool isDrained;

    public override string ToString() => $"{Topic}: {LastError}";

    protected override async Task WorkAsync()
    {
        TopicImage created = await CreateAsync(
            new CreateTopic(Topic, Partitions, new TopicSettingsPatch { SegmentBytes = 1 << 20, ReplicationFactor = 3 })
        );
        topic = created.Id;
        World.History.CreatedQueue(created, [Group], hasOrderedKeys: false, new QueuePolicy { MaxAttempts = 1 }, hasDurableLeases: false);
        GroupSettings settings = new() { Topics = [Topic], MaxAttempts = 1 };
        await RetryAsync(api => api.GroupAdmin.DeclareAsync(new(Group, DeclareMode.CreateOrUpdate, _ => settings), CancellationToken.None));
        await TaskWaiting.AllAsync([ProduceAsync(), .. Enumerable.Range(0, Workers).Select(ConsumeAsync)]);

        List<long>? deadLetters;
        while ((deadLetters = await DeadLetterReader.ReadAsync(World, this, Topic, AnyHost, static _ => { })) is null)
        {
            await PauseAsync(100);
        }

        running.ForEach(static poll => poll.Call.Unknown());
        running.Clear();
        World.History.Emptied(topic, deadLetters, Group);
    }

    private async Task ProduceAsync()
    {
        // The last message is stored after the faults, and its worker releases it.
        long counter = 0;
        for (bool isLast = false; !isLast; counter++)
        {
            bool isStopping = World.IsStopping;
            TopicPartition partition = new(topic, new PartitionIndex((int)(counter % 5 % Partitions))); // by key
            isLast = (await PublishAsync(partition, counter)).IsOk && isStopping;
            await PauseAsync(100);
        }

        while (
            (await RetryAsync(api => api.Groups.DescribeAsync(Group, Topic, CancellationToken.None))).Any(static one =>
                one is not { Lag: 0, Error.Code: ErrorCode.None }
            )
        )
        {
            await PauseAsync(1000);
        }

        isDrained = true;
    }

    private async Task ConsumeAsync(int worker)
    {
        PollRequest request = new(Group, [Topic], 1, 1 << 20, Wait, Lease) { Consumer = $"worker-{worker}" };
        while (!isDrained)
        {
            Result<List<LeasedMessage>> polled = await CallAsync(api => PollAsync(api, request));
            foreach ((ClientHistory.RecordedCall Call, BrokerApi Node) poll in running.FindAll(poll => !World.Runs(poll.Node)))
            {
                running.Remove(poll);
                poll.Call.Unknown();
            }

            foreach (LeasedMessage message in polled.IsOk ? polled.Value : [])
            {
                bool releases = message.Attempt == 1 && (World.IsStopping || Random.Below(8) == 0);
                await SettleAsync(Group, releases ? Settlement.Extend : Settlement.Acknowledge, message, releases ? TimeSpan.Zero : null);
            }

            await PauseAsync(20);
        }
    }

    private async ValueTask<Result<List<LeasedMessage>>> PollAsync(BrokerApi node, PollRequest request)
    {
        ClientHistory.RecordedCall call = World.History.Receive(topic, Group, Lease);
        running.Add((call, node));
        Result<PollResult> polled = await node.Groups.PollAsync(request, CancellationToken.None);
        using PollResult? result = polled.IsOk ? polled.Value : null;
        List<LeasedMessage> messages = result is null ? [] : LeasedMessage.Read(result, Group);
        World.LookAtLeaders();
        if (running.Remove((call, node)))
        {
            call.Ok(asked => ClientHistory.Received(asked, messages)); // a failed poll has delivered nothing
        }

        return polled.IsOk ? messages : polled.Error;
    }
}
