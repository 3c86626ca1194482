using System.Globalization;
using System.Text;
using GoQueue.Broker.Delayed;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Topics;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Topics;
using GoQueue.Simulation.World;

namespace GoQueue.Simulation.Clients.Delays;

/// <summary>
/// Has schedules publish to a topic of their own, and at the end holds what is there against their rules: every run once, none early (DL9,
/// D1 to D3).
/// </summary>
internal sealed class RecurringClient(ClientWorld world, int number) : SimulatedClient(world, number, "recurring")
{
    private const string TopicName = "schedules";
    private const int MaxSchedules = 4;

    /// <summary>By how much two right clocks differ.</summary>
    private const long ClockBoundMillis = 20;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    private readonly SortedDictionary<string, Made> schedules = new(StringComparer.Ordinal);
    private readonly SortedDictionary<string, List<long>> runs = new(StringComparer.Ordinal);
    private Offset next = Offset.Zero;
    private string stuckOn = "nothing";

    /// <summary>Messages that schedules have published.</summary>
    public int Runs => runs.Values.Sum(static one => one.Count);

    private long Now => UnixMillis.From(Process.Time).Value;

    public override string ToString() => $"{Process.Name} waits for {stuckOn}";

    protected override async Task WorkAsync()
    {
        if (await CreateTopicAsync() is not { } topic)
        {
            return;
        }

        TopicPartition partition = new(topic.Id, new PartitionIndex(0));
        while (!World.IsStopping)
        {
            if (schedules.Count < MaxSchedules)
            {
                await CreateAsync(topic);
            }

            await ReadAsync(partition);
            await PauseAsync(300);
        }

        await Task.Delay(TimeSpan.FromSeconds(3), Process.Time); // what is still on its way to a node
        long until = Now;
        foreach ((string name, Made made) in schedules)
        {
            await EndAsync(topic, name, made, until);
        }

        for (Offset end = await EndOfAsync(partition); next < end; )
        {
            stuckOn = $"messages of the schedules from {next} to {end}";
            await ReadAsync(partition);
            await PauseAsync(20);
        }

        foreach ((string name, Made made) in schedules)
        {
            Check(name, made, until);
        }
    }

    private async Task<TopicImage?> CreateTopicAsync()
    {
        CreateTopic request = new(
            TopicName,
            1,
            new TopicSettingsPatch
            {
                RetentionMillis = -1,
                RetentionBytes = -1,
                ReplicationFactor = 3,
            }
        );
        while (!World.IsStopping)
        {
            if (!World.IsLosingDisk())
            {
                await World.Network.CallAsync(
                    Process,
                    AnyHost(),
                    node => node.Topics.CreateAsync(request, CancellationToken.None),
                    Patience
                );
                ClientAnswer<Result<TopicImage>> found = await World.Network.CallAsync(
                    Process,
                    AnyHost(),
                    node => new ValueTask<Result<TopicImage>>(node.Topics.Describe(TopicName)),
                    Patience
                );
                if (found is { IsKnown: true, Value.IsOk: true })
                {
                    World.Ledger.Created(found.Value.Value);
                    World.History.Created(found.Value.Value, hasOrderedKeys: false);
                    return found.Value.Value;
                }
            }

            await PauseAsync(200);
        }

        return null;
    }

    /// <summary>Without an answer it is made again: that is one schedule all the same.</summary>
    private async Task CreateAsync(TopicImage topic)
    {
        string name = schedules.Keys.LastOrDefault(known => schedules[known].First < 0) ?? $"s{schedules.Count}";
        if (!schedules.TryGetValue(name, out Made? made))
        {
            int every = 1000 * (1 + Random.Below(2));
            schedules.Add(
                name,
                made = new Made(
                    every,
                    Random.Coin()
                        ? new ScheduleRule { EveryMillis = every }
                        : new ScheduleRule { Cron = $"*/{every / 1000} * * * * *", TimeZone = "Europe/Berlin" }
                )
            );
        }

        using RecordBatchBuilder builder = new();
        builder.TryAppend(new UnixMillis(Now), "k"u8, Encoding.ASCII.GetBytes(name), int.MaxValue);
        using SharedBuffer batch = builder.Build();
        byte[] message = batch.Span.ToArray();
        ClientAnswer<Result<ScheduleDescription>> answer = await World.Network.CallAsync(
            Process,
            AnyHost(),
            node => node.Schedules.CreateAsync(topic, name, made.Rule, null, message, CancellationToken.None),
            Patience
        );
        World.Operations++;
        if (answer is { IsKnown: true, Value.IsOk: true })
        {
            made.First = answer.Value.Value.NextRun.Value;
        }
    }

    /// <summary>Waits until the schedule has done all up to that time, then deletes it.</summary>
    private async Task EndAsync(TopicImage topic, string name, Made made, long until)
    {
        while (true)
        {
            ClientAnswer<Result<ScheduleDescription>> found = await World.Network.CallAsync(
                Process,
                AnyHost(),
                node => node.Schedules.GetAsync(topic, name, CancellationToken.None),
                Patience
            );
            stuckOn =
                $"the end of {name} behind {until}: {(!found.IsKnown ? "no answer" : found.Value.IsOk ? $"next run {found.Value.Value.NextRun.Value}" : found.Value.Error.ToString())}";
            if (found is { IsKnown: true, Value.IsOk: false } && found.Value.Error.Code == ErrorCode.UnknownSchedule)
            {
                SimulationFailure.Unless(made.First < 0 || made.IsDeleted, "DL9", $"schedule {name} was made, and there is none");
                return;
            }

            if (found is { IsKnown: true, Value.IsOk: true } && found.Value.Value.NextRun.Value > until)
            {
                made.IsDeleted = true;
                await World.Network.CallAsync(
                    Process,
                    AnyHost(),
                    node => node.Schedules.DeleteAsync(topic, name, CancellationToken.None),
                    Patience
                );
            }

            await PauseAsync(100);
        }
    }

    private async Task<Offset> EndOfAsync(TopicPartition partition)
    {
        while (true)
        {
            ClientAnswer<Result<PartitionOffsets>> answer = await World.Network.CallAsync(
                Process,
                HostFor(partition),
                node => node.Partitions.OffsetsAsync(partition, CancellationToken.None),
                Patience
            );
            if (answer is { IsKnown: true, Value.IsOk: true })
            {
                return answer.Value.Value.HighWatermark;
            }

            TryAnotherHost(partition);
            await PauseAsync(50);
        }
    }

    private async Task ReadAsync(TopicPartition partition)
    {
        ClientAnswer<FetchResult> answer = await World.Network.CallAsync(
            Process,
            HostFor(partition),
            node => node.Partitions.FetchAsync(new FetchRequest(partition, next, 1 << 20, TimeSpan.Zero), CancellationToken.None),
            Patience
        );
        if (answer is not { IsKnown: true, Value.IsOk: true })
        {
            TryAnotherHost(partition);
            return;
        }

        using FetchResult result = answer.Value!;
        foreach (BufferSlice slice in result.Slices)
        {
            foreach (ReadOnlySpan<byte> batch in new RecordBatchSequence(slice.Span))
            {
                using RecordBatchReader reader = RecordBatchReader.Open(batch, RecordReadLimits.Default, out _);
                foreach (Record record in reader.Header.IsControl ? default : reader)
                {
                    if (record.Offset >= next)
                    {
                        Seen(record);
                    }
                }
            }
        }

        next = result.NextOffset;
    }

    private void Seen(in Record record)
    {
        bool isNamed =
            record.Headers.TryGetLast("goqueue-deliver-at"u8, out RecordHeaderView dueAt)
            & record.Headers.TryGetLast("goqueue-schedule"u8, out RecordHeaderView schedule);
        SimulationFailure.Unless(
            isNamed && schedule.Value.SequenceEqual(record.Value),
            "DL9",
            $"the message at {record.Offset} does not say which run it is"
        );
        long due = long.Parse(dueAt.Value, CultureInfo.InvariantCulture);
        SimulationFailure.Unless(due <= Now + ClockBoundMillis, "D1", $"the run {due} of a schedule was there at {Now}");
        string name = Encoding.ASCII.GetString(schedule.Value);
        runs.TryAdd(name, []);
        runs[name].Add(due);
    }

    private void Check(string name, Made made, long until)
    {
        List<long> found = runs.GetValueOrDefault(name, []);
        SimulationFailure.Unless(
            made.First < 0 || (found.Contains(made.First) && found[^1] > until - made.Every),
            "D2",
            $"schedule {name} was to run from {made.First} to {until}, and ran {string.Join(' ', found)}"
        );
        for (int i = 1; i < found.Count; i++)
        {
            SimulationFailure.Unless(
                found[i] == found[i - 1] + made.Every,
                "DL9",
                $"schedule {name} runs every {made.Every} ms, and ran {string.Join(' ', found)}"
            );
        }
    }

    private sealed class Made(int every, ScheduleRule rule)
    {
        public int Every { get; } = every;

        public ScheduleRule Rule { get; } = rule;

        /// <summary>The run that waited when the creation was answered; -1 without an answer.</summary>
        public long First { get; set; } = -1;

        public bool IsDeleted { get; set; }
    }
}
