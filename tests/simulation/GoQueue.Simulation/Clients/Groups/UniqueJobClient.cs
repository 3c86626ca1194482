using System.Text;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Topics;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;
using GoQueue.Simulation.World;

namespace GoQueue.Simulation.Clients.Groups;

/// <summary>Publishes unique jobs with a few ids, and acknowledges each delivery with another result. It checks Q20 and Q21 itself.</summary>
internal sealed class UniqueJobClient(ClientWorld world, int number) : QueueClient(world, number, Name)
{
    private const string Name = "unique";

    private readonly SortedDictionary<Offset, string> ids = [];
    private readonly HashSet<Offset> mayHaveEnded = [];
    private readonly SortedDictionary<Offset, string?> results = [];
    private readonly Dictionary<long, Offset> offsetOfValue = [];
    private TopicPartition partition;
    private long counter;

    public int Duplicates { get; private set; }

    public override string ToString() => $"{Name}: {LastError}";

    protected override async Task WorkAsync()
    {
        TopicSettingsPatch history = new()
        {
            SegmentBytes = 1 << 20,
            ReplicationFactor = 3,
            JobHistoryMillis = 86_400_000,
        };
        TopicImage topic = await CreateAsync(new CreateTopic(Name, 1, history));
        partition = new TopicPartition(topic.Id, new PartitionIndex(0));
        World.History.CreatedQueue(topic, [], hasOrderedKeys: false, null);
        GroupSettings settings = new()
        {
            Topics = [Name],
            MaxAttempts = 1000,
            RetryScheduleMillis = [100],
            DurableLeases = Random.Coin(),
        };
        await RetryAsync(api => api.GroupAdmin.DeclareAsync(new(Name, DeclareMode.CreateOrUpdate, _ => settings), CancellationToken.None));
        await TaskWaiting.AllAsync([
            RepeatAsync(() => EnqueueAsync(Number)),
            RepeatAsync(() => EnqueueAsync(Number + 1)),
            RepeatAsync(ProcessAsync),
            RepeatAsync(ProcessAsync),
            RepeatAsync(LookUpAsync),
        ]);
        foreach (Offset offset in ids.Keys)
        {
            while (!await LookUpAsync(new(Name, Name, JobAction.None) { Positions = [(partition.Partition, offset)] }))
            {
                await ProcessAsync();
                await PauseAsync(100);
            }
        }
    }

    private async Task RepeatAsync(Func<Task> step)
    {
        while (!World.IsStopping)
        {
            await step();
            await PauseAsync(150);
        }
    }

    private string AnyId() => $"job-{Random.Below(3)}";

    private async Task EnqueueAsync(int producer)
    {
        (string id, long value) = (AnyId(), MessageValue.Of(producer, counter++));
        byte[] batch = BatchOf(id, value);
        HashSet<Offset> endedBefore = [.. results.Keys];
        ClientHistory.RecordedCall call = World.History.Send(producer, partition, value, 1, isCompacted: false);
        StoredMessage stored = await RetryAsync<StoredMessage>(async api =>
        {
            PublishReceipt receipt = await api.Routes.PublishAsync(new PublishRequest(partition, SharedBuffer.CopyOf(batch), Acks.All));
            return receipt.IsOk ? receipt.Find(0) : receipt.Error;
        });
        call.Unknown(); // A duplicate is either this value or another.
        Duplicates += stored.IsDuplicate ? 1 : 0;
        ids[stored.Offset] = id;
        SimulationFailure.Unless(!endedBefore.Contains(stored.Offset), "Q21", $"{id} is a duplicate of the ended job {stored.Offset}");
        bool haveOthersEnded = ids.Where(one => one.Value == id).SkipLast(1).All(one => mayHaveEnded.Contains(one.Key));
        SimulationFailure.Unless(haveOthersEnded, "Q21", $"two jobs with the id {id} are pending");
    }

    private byte[] BatchOf(string id, long value)
    {
        using RecordBatchBuilder builder = new();
        using SharedBuffer plain = MessageValue.Batch(builder, UnixMillis.From(Process.Time), value, 1, ProducerId.None, -1, -1);
        using RecordBatchReader records = RecordBatchReader.OpenStored(plain.Span);
        builder.Reset();
        foreach (Record one in records)
        {
            builder.TryAppend(
                one.Timestamp,
                one.Key,
                one.KeyIsNull,
                one.Value,
                false,
                [UniqueJob.ToHeader($"{value}", id)],
                int.MaxValue,
                Encoding.UTF8.GetBytes(id)
            );
        }

        using SharedBuffer built = builder.Build();
        return built.Span.ToArray();
    }

    private async Task ProcessAsync()
    {
        PollRequest request = new(Name, [Name], 1, 1 << 20, TimeSpan.Zero, TimeSpan.FromMilliseconds(400));
        Result<PollResult> polled = await CallAsync(api => api.Groups.PollAsync(request, CancellationToken.None));
        using PollResult? leased = polled.IsOk ? polled.Value : null;
        foreach (LeasedMessage message in leased is null ? [] : LeasedMessage.Read(leased, Name))
        {
            offsetOfValue.TryAdd(message.Value, message.Offset);
            SimulationFailure.Unless(
                offsetOfValue[message.Value] == message.Offset,
                "Q21",
                $"the publish of {message.Value} has run twice"
            );
            await PauseAsync(500); // Some leases expire, so that two workers race for the result.
            mayHaveEnded.Add(message.Offset);
            SettleRequest ack = new(Name, Settlement.Acknowledge, [new Receipt(partition, message.Offset, 1, message.Delivery)])
            {
                Result = $"{message.Offset} by {message.Delivery}",
            };
            if (await CallAsync(api => api.Groups.SettleAsync(ack, default)) is { IsOk: true, Value: [{ Error.Code: ErrorCode.None }] })
            {
                Acknowledged++;
                Observe(message.Offset, ack.Result);
            }
        }
    }

    private Task LookUpAsync() =>
        LookUpAsync(new(Name, Name, JobAction.None) { MessageIds = [AnyId()], Wait = TimeSpan.FromMilliseconds(Random.Below(300)) });

    /// <summary>Returns whether the job has finished.</summary>
    private async Task<bool> LookUpAsync(JobActionRequest request)
    {
        HashSet<Offset> endedBefore = [.. results.Keys];
        Offset newest = ids.Where(one => request.MessageIds.Contains(one.Value)).Select(static one => one.Key).LastOrDefault(Offset.None);
        if (
            await CallAsync(api => api.Jobs.ApplyAsync(request, default))
            is not { IsOk: true, Value.Results: [{ Error.Code: ErrorCode.None, Job: var job }, ..] found }
        )
        {
            return false;
        }

        SimulationFailure.Unless(found.Count == 1, "Q21", $"a lookup finds {found.Count} pending jobs with one id");
        SimulationFailure.Unless(job.Offset >= newest, "Q20", $"a lookup finds {job.Offset} instead of {newest}");
        if (job.State > JobState.Throttled || endedBefore.Contains(job.Offset))
        {
            SimulationFailure.Unless(
                job is { State: JobState.Finished, Result: not null },
                "Q20",
                $"job {job.Offset} is {job.State} without a result"
            );
            Observe(job.Offset, job.Result);
        }

        return job.State == JobState.Finished;
    }

    private void Observe(Offset job, string? result)
    {
        results.TryAdd(job, result);
        SimulationFailure.Unless(results[job] == result, "Q20", $"the result of job {job} changed from '{results[job]}' to '{result}'");
    }
}
