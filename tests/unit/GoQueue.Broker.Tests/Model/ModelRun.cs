using System.Globalization;
using System.Text;
using GoQueue.Broker.Delayed;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Redriving;
using GoQueue.Broker.Schemas;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Broker.Transactions;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;
using GoQueue.Metadata.Transactions;
using GoQueue.Testing;

namespace GoQueue.Broker.Tests.Model;

/// <summary>
/// Applies seeded random steps to a broker and to a <see cref="TopicModel"/>, and compares the results. To cover another feature, add a
/// method that changes both, and list it in <see cref="OptionalSteps"/>.
/// </summary>
internal sealed class ModelRun : IAsyncDisposable
{
    private const string TopicName = "jobs";
    private const string DeadLetterName = "jobs.dlq";
    private const int MaxAttempts = 2;

    /// <summary>Delays and TTLs end in the middle of a tick, so the time that other steps take changes no result.</summary>
    private static readonly TimeSpan TickLength = TimeSpan.FromMinutes(20);

    private readonly Random random;
    private readonly Action<string> log;
    private readonly TopicModel model;
    private readonly bool isCompacted;
    private readonly bool hasPriorities;
    private readonly GroupOrder? order;
    private readonly List<(int Tick, ModelMessage Message, StoredMessage Position)> withIds = [];
    private readonly Dictionary<string, ModelPolicy> policies = [];
    private readonly ModelKafkaReader kafkaReader;
    private readonly HashSet<(string Group, int Number)> maybeFiltered = []; // a poll under an earlier filter may have skipped them
    private readonly HashSet<string> deferring = []; // the groups that may have retrying or snoozed jobs
    private TestBroker broker = TestBroker.Open();
    private int lastNumber;

    public ModelRun(int seed, Action<string> log)
    {
        this.log = log;
        random = new Random(seed);
        isCompacted = OneIn(2);
        hasPriorities = OneIn(2);
        order = OneIn(3) ? GroupOrder.Key : null;
        model = new TopicModel(isCompacted);
        kafkaReader = new ModelKafkaReader(version: (short)(10 + (seed % 3)));
    }

    /// <summary>Each seed uses a random subset.</summary>
    private Func<Task>[] OptionalSteps =>
        [
            RetryPublishAsync,
            ScheduleAsync,
            ScheduleAsync,
            CancelAsync,
            AdvanceTimeAsync,
            AddPartitionsAsync,
            PublishInTransactionAsync,
            CompactAsync,
            ToggleSchemaAsync,
            RedriveAsync,
            RestartAsync,
            ChangePolicyAsync,
            ActOnJobsAsync,
            ActOnJobsAsync,
            DeferJobsAsync,
        ];

    private TopicImage Topic => broker.Topics.Describe(TopicName).Require();

    private UnixMillis Now => UnixMillis.From(broker.Time);

    public async Task RunAsync(int stepCount)
    {
        TopicSettingsPatch settings = new()
        {
            CleanupPolicy = isCompacted ? CleanupPolicy.Compact : CleanupPolicy.Delete,
            Partitioner = OneIn(2) ? Partitioner.Murmur2 : Partitioner.Ranges,
            SegmentMillis = 1000,
            MinCleanableDirtyRatio = 0,
            MaxAttempts = MaxAttempts,
            DeduplicationWindowMillis = (long)TickLength.TotalMilliseconds / 2,
        };
        log($"{settings.CleanupPolicy}, {settings.Partitioner}, priorities: {hasPriorities}, order: {order}");
        await broker.CreateAsync(TopicName, settings, random.Next(1, 3));
        (
            await broker.Schemas.RegisterAsync("jobs-value", new SchemaDraft(SchemaType.Json, """{"type":"object"}""", []), default)
        ).Require();
        Func<Task>[] steps = [PublishAsync, PublishAsync, PublishAsync, ConsumeAsync, .. OptionalSteps.Where(_ => !OneIn(5))];
        for (int i = 0; i < stepCount; i++)
        {
            Func<Task> step = steps[random.Next(steps.Length)];
            log(step.Method.Name);
            broker.Time.Advance(TimeSpan.FromMilliseconds(1));
            await WithRunningClockAsync(step());
            if (i % 10 == 9)
            {
                await WithRunningClockAsync(kafkaReader.CatchUpAsync(broker, Topic));
            }
        }

        await WithRunningClockAsync(RedriveAsync());
        foreach (string group in TopicModel.Groups)
        {
            await WithRunningClockAsync(DrainAsync(group));
        }

        await WithRunningClockAsync(kafkaReader.CatchUpAsync(broker, Topic));
    }

    public ValueTask DisposeAsync() => broker.DisposeAsync();

    /// <summary>The broker retries some work on timers, for example after a restart or a split.</summary>
    private async Task WithRunningClockAsync(Task step)
    {
        TimeSpan interval = TimeSpan.FromMilliseconds(10);
        while (await Task.WhenAny(step, Task.Delay(interval)) != step)
        {
            broker.Time.Advance(interval);
        }

        await step;
    }

    private async Task PublishAsync()
    {
        ModelMessage message = NewMessage();
        if (await SendAsync(message))
        {
            model.Publish(message);
        }
    }

    private async Task RetryPublishAsync()
    {
        foreach (
            (_, ModelMessage message, StoredMessage original) in withIds.Where(one => one.Tick == model.Tick && model.Accepts(one.Message))
        )
        {
            StoredMessage retry = (await StoreAsync(message, null, message.ScheduleKey is null ? null : model.Tick + 1)).Require();
            Assert.Equal((true, original.MovedTo, original.Offset), (retry.IsDuplicate, retry.MovedTo, retry.Offset));
        }

        await CompareDelayedAsync();
    }

    private async Task ScheduleAsync()
    {
        int reminder = random.Next(4);
        ModelMessage message = NewMessage() with
        {
            Key = reminder % 2 == 0 ? $"customer-{reminder}" : null,
            ScheduleKey = $"reminder-{reminder}",
            IsTombstone = false,
            ExpiresAt = null,
        };
        int dueAt = model.Tick + random.Next(1, 3);
        if (await SendAsync(message, dueAt: dueAt))
        {
            model.Schedule(message, dueAt);
        }

        await CompareDelayedAsync();
    }

    private async Task CancelAsync()
    {
        string key = $"reminder-{random.Next(4)}";
        Error error = await broker.Delayed.ChangeAsync(
            Topic,
            key,
            (partition, offset) => broker.Delayed.CancelAsync(partition, offset, default),
            default
        );
        Assert.Equal(model.Cancel(key) ? ErrorCode.None : ErrorCode.AlreadyDelivered, error.Code);
        await CompareDelayedAsync();
    }

    private async Task AdvanceTimeAsync()
    {
        model.AdvanceTime();
        broker.Time.SetUtcNow(broker.Time.Start + (model.Tick * TickLength));
        await Eventually.TrueAsync(
            async () =>
            {
                broker.Time.Advance(TimeSpan.FromMilliseconds(20));
                return (await broker.Delayed.ListAsync(Topic, 100, default)).Require().Count <= model.Delayed.Count;
            },
            "the due messages are delivered"
        );
        await CompareDelayedAsync();
    }

    private async Task AddPartitionsAsync()
    {
        (await broker.Topics.AddPartitionsAsync(TopicName, Topic.Partitions.Count + random.Next(1, 3), null, default)).Require();
        await Eventually.TrueAsync(
            () => Topic.Partitions.All(static partition => partition.Origin is not { End.IsNone: true }),
            "the split ends"
        );
    }

    private async Task PublishInTransactionAsync()
    {
        TransactionImage begun = (await broker.Transactions.BeginAsync(new BeginRequest("writer", null, string.Empty), default)).Require();
        ProducerIdentity producer = new(begun.ProducerId, begun.Epoch);
        bool commits = !OneIn(3);
        for (int i = 0; i < 3; i++)
        {
            ModelMessage message = NewMessage() with { Id = null };
            if (await SendAsync(message, producer) && commits)
            {
                model.Publish(message);
            }
        }

        (await broker.Transactions.EndAsync(new TransactionReference("writer", producer), commits, default)).Require();
    }

    private Task CompactAsync() => broker.CleanAsync(TopicName);

    private async Task ToggleSchemaAsync()
    {
        model.EnforcesSchema = !model.EnforcesSchema;
        TopicSettingsPatch patch = new() { SchemaValidation = model.EnforcesSchema ? SchemaValidation.Enforce : SchemaValidation.Warn };
        (await broker.Topics.AlterAsync(TopicName, patch, null, default)).Require();
    }

    private async Task RedriveAsync()
    {
        bool allGroups = OneIn(4);
        if (model.DeadLetters.Count > 0)
        {
            Redrive job = await broker.RunRedriveAsync(
                DeadLetterName,
                new RedriveChoice { AllGroups = allGroups, MaxRedrives = int.MaxValue }
            );
            log($"  all groups: {allGroups}; {job.Error}");
            Assert.Equal(model.Redrive(allGroups), (job.Sent, job.Failed, job.Superseded));
        }
    }

    private async Task RestartAsync()
    {
        await broker.DisposeAsync();
        broker = TestBroker.Open(broker.Disk, now: broker.Time.GetUtcNow());
    }

    private async Task ChangePolicyAsync()
    {
        string group = TopicModel.Groups[random.Next(TopicModel.Groups.Length)];
        policies[group] = ModelPolicy.Draw(random, TopicName);
        log($"  {group}: {policies[group].Settings}");
        await broker.GroupAdmin.DeclareAsync(policies[group].Settings, order: order, name: group);
    }

    /// <summary>Compares the lists of a group with the model, and cancels or dead-letters some of their jobs.</summary>
    private async Task ActOnJobsAsync()
    {
        string group = TopicModel.Groups[random.Next(TopicModel.Groups.Length)];
        int salt = random.Next(5);
        await broker.GroupAdmin.DeclareAsync(PolicyOf(group).Settings with { Topics = [TopicName] }, order: order, name: group);
        broker.Time.Advance(TimeSpan.FromSeconds(3)); // no limit is exhausted, so no job moves between two lists
        List<Job> jobs = [];
        foreach (JobState state in (JobState[])[JobState.Throttled, JobState.Waiting, JobState.Retrying, JobState.Delayed])
        {
            jobs.AddRange(await broker.Api.ListJobsAsync(new JobSelection(state, 7), group, TopicName));
        }

        foreach (Job job in jobs.DistinctBy(static job => (job.Partition, job.Offset)))
        {
            int number = int.Parse(
                job.Message!.Headers.Single(static header => header.Key == "number").Value.Span,
                CultureInfo.InvariantCulture
            );
            int index = model.Backlog.FindLastIndex(one => one.Group == group && one.Message.Number == number);
            bool isKnown = job.IsScheduled
                ? model.Delayed.Exists(one => one.Message.Number == number) && !model.Skipped.Contains((group, number))
                : index >= 0;
            Assert.True(isKnown, $"group {group} lists message {number} as {job.State}, which is not in its backlog");
            JobAction action = ((number + salt) % 5) switch
            {
                0 => JobAction.Cancel,
                1 when !job.IsScheduled => JobAction.DeadLetter,
                _ => JobAction.None,
            };
            if (action == JobAction.None)
            {
                continue;
            }

            log($"  {group}: {action} {number} at {job.Partition.Partition}/{job.Offset}, {job.State}");
            JobResult result = await ActAsync(group, action, job.Partition, job.Offset);
            Assert.Equal((action == JobAction.Cancel ? JobState.Cancelled : JobState.Dead, true), result.Outcome());
            if (job.IsScheduled)
            {
                model.Skipped.Add((group, number));
                continue;
            }

            if (action == JobAction.DeadLetter)
            {
                model.DeadLetters.Add(model.Backlog[index]);
            }

            model.Backlog.RemoveAt(index);
        }
    }

    /// <summary>Leaves the jobs of one poll snoozed or retrying for days, until the group's next drain retries them.</summary>
    private async Task DeferJobsAsync()
    {
        string group = TopicModel.Groups[random.Next(TopicModel.Groups.Length)];
        Worker worker = new(broker.Groups, group, TopicName);
        deferring.Add(group);
        maybeFiltered.UnionWith(
            model
                .Backlog.Where(one => one.Group == group && !PolicyOf(group).Matches(one.Message))
                .Select(one => (group, one.Message.Number))
        );

        // In reverse, so that no settlement revokes a later lease of its key.
        foreach ((Delivered delivered, ModelMessage? message) in (await PollAsync(group)).AsEnumerable().Reverse())
        {
            Settlement settlement =
                message is null ? Settlement.Expire
                : message.Number % 2 == 0 && delivered.Attempt < (message.MaxAttempts ?? MaxAttempts) ? Settlement.Return
                : Settlement.Snooze;
            log($"  {group}: {settlement} {message?.Number} at {delivered.Partition.Partition}/{delivered.Offset}");
            Assert.Equal([ErrorCode.None], await worker.SettleAsync(settlement, [delivered], TimeSpan.FromDays(5)));
            if (message is not null)
            {
                model.Backlog.Add((group, message));
            }
        }
    }

    private async Task<JobResult> ActAsync(string group, JobAction action, TopicPartition partition, Offset offset) =>
        Assert.Single(
            await broker.Api.ActAsync(new JobActionRequest(group, TopicName, action) { Positions = [(partition.Partition, offset)] })
        );

    private ModelPolicy PolicyOf(string group) => policies.GetValueOrDefault(group, ModelPolicy.None);

    /// <summary>Includes the filtered messages that are not settled yet, because a later filter could match them.</summary>
    private async Task<IEnumerable<GroupPartition>> PositionsAsync(string group)
    {
        broker.Time.Advance(TimeSpan.FromMilliseconds(policies.ContainsKey(group) ? 200 : 0)); // refills the rate limits
        return (await broker.Groups.DescribeAsync(group, default))
            .Require()
            .Partitions.Concat(
                PolicyOf(group).Settings.Filter is null ? [] : (await broker.Groups.DescribeAsync(group, TopicName, default)).Require()
            );
    }

    private Task ConsumeAsync() => DrainAsync(TopicModel.Groups[random.Next(TopicModel.Groups.Length)]);

    /// <summary>
    /// Settles the group's backlog. The outcome depends only on the message, so the delivery order does not change the run.
    /// </summary>
    private async Task DrainAsync(string group)
    {
        Worker worker = new(broker.Groups, group, TopicName);
        int salt = random.Next(4);
        string lagging = string.Empty;
        bool compactsDuringLease = OneIn(3);
        bool cancelsRunning = OneIn(3);
        foreach (JobState state in deferring.Contains(group) ? [JobState.Retrying, JobState.Delayed] : Array.Empty<JobState>())
        {
            await broker.Api.ActAsync(
                new JobActionRequest(group, TopicName, JobAction.Retry) { Selection = new JobSelection(state, JobSelection.MaxPage) }
            );
        }

        await Eventually.TrueAsync(
            async () =>
            {
                while (await PollAsync(group) is { Count: > 0 } leased)
                {
                    if (compactsDuringLease)
                    {
                        compactsDuringLease = false;
                        await CompactAsync();
                    }

                    foreach ((Delivered delivered, ModelMessage? message) in leased)
                    {
                        // A nack in an ordered group would also revoke the later leases of the key.
                        Settlement settlement = ((message?.Number + salt) % 4) switch
                        {
                            null => Settlement.Expire,
                            0 => Settlement.Reject,
                            1 when order is null => Settlement.Return,
                            _ => Settlement.Acknowledge,
                        };
                        log($"  {group}: {settlement} {message?.Number} at {delivered.Partition.Partition}/{delivered.Offset}");
                        bool isCancelled = cancelsRunning && message?.Number % 3 == 0;
                        if (isCancelled)
                        {
                            Assert.Equal(
                                (JobState.Running, true),
                                (await ActAsync(group, JobAction.Cancel, delivered.Partition, delivered.Offset)).Outcome()
                            );
                        }

                        Assert.Equal([ErrorCode.None], await worker.SettleAsync(settlement, [delivered], TimeSpan.Zero));
                        if (!isCancelled && settlement is Settlement.Reject or Settlement.Return)
                        {
                            (
                                settlement == Settlement.Return && delivered.Attempt < (message!.MaxAttempts ?? MaxAttempts)
                                    ? model.Backlog
                                    : model.DeadLetters
                            ).Add((group, message!));
                        }
                    }
                }

                string now = string.Join(
                    "; ",
                    (await PositionsAsync(group))
                        .Where(static one => one is not { Lag: 0, Error.Code: ErrorCode.None })
                        .Select(static one => (one.Partition.Partition, one.Lag, one.InFlight, one.Error))
                );
                if (now != lagging)
                {
                    lagging = now;
                    log($"  {group} lags in: {now}");
                }

                return now.Length == 0;
            },
            $"group {group} has no lag"
        );
        Assert.DoesNotContain(model.Backlog, one =>
            one.Group == group
            && !model.IsOverwritten(one.Message)
            && PolicyOf(group).Matches(one.Message)
            && !maybeFiltered.Contains((group, one.Message.Number))
        );
        model.Backlog.RemoveAll(one => one.Group == group);
    }

    /// <summary>Takes each leased message out of the model's backlog. An expired message, which no client is shown, is null.</summary>
    private async Task<List<(Delivered, ModelMessage?)>> PollAsync(string group)
    {
        PollRequest request = new(group, [TopicName], 5, 1 << 20, TimeSpan.Zero, TickLength) { Order = order };
        using PollResult result = (await broker.Groups.PollAsync(request, default)).Require();
        Dictionary<(TopicPartition, Offset), (int Number, PriorityLane Lane, bool IsExpired)> records = [];
        HashSet<int> redriven = [];
        foreach (PolledPartition partition in result.Partitions)
        {
            foreach (
                ReadOnlySpan<byte> batch in new RecordBatchSequence(
                    partition.Slices.SelectMany(static slice => slice.Span.ToArray()).ToArray()
                )
            )
            {
                RecordBatchHeader header = new(batch);
                using RecordBatchReader reader = RecordBatchReader.Open(header.IsControl ? [] : batch, RecordReadLimits.Default, out _);
                foreach (Core.Records.Record record in reader)
                {
                    records[(partition.Partition, record.Offset)] = (
                        ModelMessage.NumberOf(record),
                        header.Lane,
                        RecordTtl.IsExpired(record, Now)
                    );
                    if (TargetedBatch.GroupOf(batch) is not null)
                    {
                        redriven.Add(ModelMessage.NumberOf(record));
                    }
                }
            }
        }

        List<(Delivered Delivered, ModelMessage? Message)> leased =
        [
            .. Worker.Read(result).Select(delivered => (delivered, Take(delivered))),
        ];
        PolicyOf(group)
            .Check(
                [
                    .. leased
                        .Where(static one => one.Message is not null)
                        .Select(static one => (one.Message!, one.Delivered.Partition.Partition.Value)),
                ],
                redriven,
                Topic.Settings.Partitioner == Partitioner.Murmur2
            );
        return leased;

        ModelMessage? Take(Delivered delivered)
        {
            (int number, PriorityLane lane, bool isExpired) = records[(delivered.Partition, delivered.Offset)];
            if (isExpired)
            {
                return null;
            }

            int index = model.Backlog.FindLastIndex(one => one.Group == group && one.Message.Number == number);
            Assert.True(index >= 0, $"group {group} received message {number}, which is not in its backlog");
            ModelMessage message = model.Backlog[index].Message;
            model.Backlog.RemoveAt(index);
            Assert.Equal((message.Value, message.Lane), (delivered.Value, lane));
            return message;
        }
    }

    private async Task CompareDelayedAsync()
    {
        WaitingMessages pending = (await broker.Delayed.ListAsync(Topic, 100, default)).Require();
        Assert.Equal(
            model.Delayed.Select(one => (one.Message.ScheduleKey!, MiddleBefore(one.DueAt).Value)).Order(),
            pending
                .Messages.Select(static message =>
                    (Encoding.UTF8.GetString(DelayHeaders.ScheduleKeyOf(message.Batch.Span)), message.DeliverAt.Value)
                )
                .Order()
        );
    }

    private ModelMessage NewMessage()
    {
        string? key = OneIn(4) ? null : $"key-{random.Next(6)}";
        bool isTombstone = key is not null && OneIn(8);
        return new ModelMessage(++lastNumber, key)
        {
            Lane = hasPriorities ? (PriorityLane)random.Next(5) : PriorityLane.Normal,
            IsTombstone = isTombstone,
            MatchesSchema = !OneIn(4),
            MaxAttempts = OneIn(4) ? 1 + (2 * random.Next(2)) : null,
            Id = OneIn(3) ? $"id-{lastNumber}" : null,
            ExpiresAt = !isTombstone && OneIn(5) ? model.Tick + random.Next(1, 3) : null,
        };
    }

    /// <summary>Sends a new message, and returns whether the topic accepted it.</summary>
    private async Task<bool> SendAsync(ModelMessage message, ProducerIdentity? transaction = null, int? dueAt = null)
    {
        Result<StoredMessage> stored = await StoreAsync(message, transaction, dueAt);
        log($"  {message}: {(stored.IsOk ? $"{stored.Value.MovedTo}/{stored.Value.Offset}" : "rejected")}");
        Assert.Equal(model.Accepts(message) ? ErrorCode.None : ErrorCode.SchemaMismatch, stored.Error.Code);
        if (stored.IsOk && message.Id is not null)
        {
            withIds.Add((model.Tick, message, stored.Value));
        }

        return stored.IsOk;
    }

    private async Task<Result<StoredMessage>> StoreAsync(ModelMessage message, ProducerIdentity? transaction, int? dueAt)
    {
        using RecordBatchBuilder builder = new();
        builder.Reset(lane: message.Lane, isTransactional: transaction is not null);
        message.AppendTo(builder, Now, message.ExpiresAt is { } expiry ? MiddleBefore(expiry).Value - Now.Value : null);
        using SharedBuffer batch = transaction is { } producer ? builder.Build(producer.Id, producer.Epoch, -1) : builder.Build();
        TopicPartition partition = new(Topic.Id, Topic.PartitionOf(message.RoutingKey));
        IdHash id = message.Id is null ? IdHash.None : IdHash.Of(Encoding.UTF8.GetBytes(message.Id));
        PublishReceipt receipt = dueAt is { } tick
            ? await broker.Delayed.ScheduleAsync(
                partition,
                [new DelayedMessage(MiddleBefore(tick), batch.Memory) { Id = id, IsRoutedByKey = true }]
            )
            : await broker.PublishAsync(partition, batch.Retain());
        StoredMessage stored = receipt.Find(0);
        return receipt.IsOk ? stored with { MovedTo = stored.MovedTo ?? partition.Partition } : receipt.Error;
    }

    private UnixMillis MiddleBefore(int tick) => new((broker.Time.Start + ((tick - 0.5) * TickLength)).ToUnixTimeMilliseconds());

    private bool OneIn(int count) => random.Next(count) == 0;
}
