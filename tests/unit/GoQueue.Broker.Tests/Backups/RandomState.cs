using GoQueue.Broker.Delayed;
using GoQueue.Broker.Delayed.Recurring;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Broker.Schemas;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Broker.Transactions;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Offsets;
using GoQueue.Metadata.Schemas;
using GoQueue.Metadata.Tenants;
using GoQueue.Metadata.Topics;
using GoQueue.Metadata.Transactions;
using GoQueue.Partitions.Cursors;
using GoQueue.Testing;
using static GoQueue.Broker.Tests.Backups.TestBackup;

namespace GoQueue.Broker.Tests.Backups;

/// <summary>Drives a broker into a random state. Some operations are expected to be rejected because of earlier ones.</summary>
internal sealed class RandomState(TestBroker broker, Random random)
{
    public const int MessageIds = 8;

    private const int Day = 86_400_000;

    private static readonly string[] Topics = ["orders", "accounts", "acme/jobs"];

    private int next;

    private UnixMillis Now => UnixMillis.From(broker.Time);

    public async Task BuildAsync(int steps, Func<Task>? afterStep = null)
    {
        await ProposeAsync(new AlterTenantCommand(new TenantChange.Create("acme", Now)));
        foreach (string name in Topics)
        {
            TopicSettingsPatch settings = new()
            {
                UsesKafkaBounds = true,
                SegmentBytes = 1 << 20,
                SegmentMillis = Pick(1, Day),
                CleanupPolicy = name == "accounts" ? CleanupPolicy.Compact : CleanupPolicy.Delete,
                MinCleanableDirtyRatio = 0,
                DeduplicationWindowMillis = name == "accounts" ? 0 : Day,
                JobHistoryMillis = name == "orders" ? 100L * Day : 0,
                TimestampType = Pick(TimestampType.Create, TimestampType.Append),
                MaxAttempts = random.Next(2, 5),
            };
            await broker.CreateAsync(name, settings, random.Next(1, 3));
        }

        Func<TopicImage, TopicPartition, Task>[] operations =
        [
            PublishAsync,
            PublishAsync,
            PublishAsync,
            PublishAsync,
            TransactAsync,
            DelayAsync,
            ConsumeAsync,
            ConsumeAsync,
            ConsumeAsync,
            ChangeGroupAsync,
            MaintainAsync,
            ControlJobsAsync,
            (_, _) => ChangeSchemasAsync(),
            (_, _) => ChangeClusterAsync(),
        ];
        for (int i = 0; i < steps; i++)
        {
            TopicImage topic = Ok(broker.Topics.Describe(Pick(Topics)));
            await Pick(operations)(topic, Pick([.. PartitionsOf(topic)]));
            broker.Time.Advance(TimeSpan.FromMilliseconds(random.Next(2)));
            await (afterStep?.Invoke() ?? Task.CompletedTask);
        }

        await broker.WhileTimePassesAsync(() =>
            Eventually.TrueAsync(() => broker.Metadata.Image.Transactions.OpenCount == 0, "all transactions have ended")
        );

        // The stored messages and topics violate these limits.
        TopicSettingsPatch strict = new()
        {
            MaxMessageBytes = 1024,
            TimestampDifferenceMillis = 1000,
            SchemaValidation = SchemaValidation.Enforce,
        };
        Ok(await broker.Topics.AlterAsync(Pick(Topics), strict, null, default));
        await ProposeAsync(
            new AlterTenantCommand(new TenantChange.SetQuota(new(QuotaKind.Tenant, "acme"), Quota.None.With(QuotaResource.Partitions, 1)))
        );
        await ProposeAsync(
            new SetSchemaSettingCommand(string.Empty, SchemaSetting.Mode, (int)Pick(SchemaMode.ReadWrite, SchemaMode.ReadOnly), true)
        );
    }

    private async Task PublishAsync(TopicImage topic, TopicPartition partition)
    {
        SharedBuffer batch = random.Next(6) switch
        {
            0 => Batches.Fair(Pick(Enum.GetValues<PriorityLane>()), (Pick("", "ann", "bob"), Value()), (string.Empty, Value())),
            1 => Batches.WithIds($"id-{random.Next(MessageIds)}={Value()}"),
            2 => Batches.From(Ok(await broker.Producers.InitProducerAsync(default)).Id, 0, 0, Value().PadRight(2000)),
            3 => RedrivenFor(TenantName.Unqualified($"{topic.Name}-{Pick(Enum.GetValues<GroupOrder>())}")),
            _ => Batches.Keyed(Enumerable.Range(0, random.Next(1, 5)).Select(_ => $"k{random.Next(4)}={Value()}")),
        };
        PublishReceipt receipt = TargetedBatch.GroupOf(batch.Span) is null
            ? await broker.PublishAsync(partition, batch)
            : await broker.PublishRedrivenAsync(partition, batch);
        Assert.Equal(default, receipt.Error);
    }

    private static SharedBuffer RedrivenFor(string group)
    {
        using RecordBatchBuilder builder = new();
        RecordHeader[] headers = [RecordHeader.OfText(TargetedBatch.GroupHeader, group)];
        Assert.True(builder.TryAppend(Batches.Time, default, keyIsNull: true, "redriven"u8, valueIsNull: false, headers, int.MaxValue));
        SharedBuffer batch = builder.Build();
        TargetedBatch.Mark(batch.Span);
        return batch;
    }

    private async Task TransactAsync(TopicImage topic, TopicPartition partition)
    {
        TransactionImage begun = Ok(await broker.Transactions.BeginAsync(new BeginRequest(Value(), null, string.Empty), default));
        ProducerIdentity producer = new(begun.Current.Producer, begun.Current.Epoch);
        Assert.Equal(default, (await broker.PublishAsync(partition, Batches.Within(producer, 0, Value(), Value()))).Error);
        Ok(await broker.Transactions.EndAsync(new TransactionReference(begun.Name, producer), Pick(true, false), default));
    }

    private async Task DelayAsync(TopicImage topic, TopicPartition partition)
    {
        using SharedBuffer batch = Batches.Of(Value());
        UnixMillis due = new(Now.Value + (random.Next(1, 4) * Day));
        if (random.Next(4) == 0)
        {
            Ok(
                await broker.Schedules.CreateAsync(
                    topic,
                    Value(),
                    new ScheduleRule { EveryMillis = Day, StartAt = due },
                    null,
                    batch.Span.ToArray(),
                    default
                )
            );
            return;
        }

        PublishReceipt stored = await broker.Delayed.ScheduleAsync(partition, [new DelayedMessage(due, batch.Span.ToArray())]);
        Assert.Equal(default, random.Next(4) == 0 ? await broker.Delayed.CancelAsync(partition, stored.BaseOffset, default) : stored.Error);
    }

    private async Task ConsumeAsync(TopicImage topic, TopicPartition partition)
    {
        GroupOrder order = Pick(Enum.GetValues<GroupOrder>());
        if (random.Next(5) == 0)
        {
            GroupSettings settings = new()
            {
                Topics = [topic.Name],
                MaxAttempts = random.Next(2, 6),
                DeadLetterTopic = Pick(null, $"{topic.Name}-own.dlq"),
                DurableLeases = Pick(true, false),
                Filter = "key != 'ä'",
                Rate = new DeliveryRate(1_000_000, 1000) { Burst = 500_000 },
                Concurrency = 100_000,
                KeyRate = new DeliveryRate(500_000, 1000),
                KeyConcurrency = 50_000,
                IsJobQueue = true,
                DeclaredFields = ["topics", "filter"],
            };
            Ok(
                await broker.Api.GroupAdmin.DeclareAsync(
                    new DeclareGroupRequest($"{topic.Name}-{order}", DeclareMode.CreateOrUpdate, _ => settings) { Order = order },
                    default
                )
            );
        }

        Worker worker = new(broker.Groups, $"{topic.Name}-{order}", topic.Name, order: order);
        foreach (Delivered message in await worker.PollAsync(random.Next(1, 6), TimeSpan.FromHours(1)))
        {
            Settlement settlement = Pick(
                Settlement.Acknowledge,
                Settlement.Acknowledge,
                Settlement.Return,
                Settlement.Snooze,
                Settlement.Reject,
                Settlement.Extend
            );
            TimeSpan? delay = settlement switch
            {
                Settlement.Return or Settlement.Snooze => TimeSpan.FromHours(random.Next(2)),
                Settlement.Extend => TimeSpan.Zero,
                _ => null,
            };
            await worker.SettleAsync(settlement, [message], delay);
        }

        if (random.Next(15) == 0)
        {
            Ok(await broker.Api.Purges.PurgeAsync(new PurgeRequest(topic.Name, $"{topic.Name}-{order}", IsDryRun: false), default));
        }
    }

    private async Task ControlJobsAsync(TopicImage topic, TopicPartition partition)
    {
        JobActionRequest request = new(
            $"{topic.Name}-{Pick(Enum.GetValues<GroupOrder>())}",
            topic.Name,
            Pick(JobAction.Retry, JobAction.DeadLetter, JobAction.Cancel)
        )
        {
            Selection = new JobSelection(Pick(JobState.Waiting, JobState.Retrying, JobState.Delayed), 2),
        };

        // An action waits for a settlement in the background. Time passes only then, because it also starts a throttled compaction.
        Task applying = broker.Api.Jobs.ApplyAsync(request, default).AsTask();
        await Task.WhenAny(applying, Task.Delay(TimeSpan.FromSeconds(10)));
        await (applying.IsCompleted ? applying : broker.WhileTimePassesAsync(() => applying));
        if (Ok(await broker.Schedules.ListAsync(topic, default)).Schedules is [var schedule, ..])
        {
            Ok(await broker.Schedules.ControlAsync(topic, schedule.Name, Pick(ScheduleAction.Pause, ScheduleAction.Resume), null, default));
        }
    }

    private async Task ChangeGroupAsync(TopicImage topic, TopicPartition partition)
    {
        string group = $"{topic.Name}-{random.Next(3)}";
        await ProposeAsync(
            new CreateGroupCommand(
                new GroupId(NewGuid()),
                group,
                GroupType.Exclusive,
                Pick(Enum.GetValues<Assignor>()),
                Pick(Enum.GetValues<GroupStart>()),
                Now
            )
        );
        Offset offset = new(random.NextInt64((await broker.OffsetsAsync(partition)).HighWatermark.Value + 1));
        await broker.Groups.CommitAsync(new CommitRequest(group, null, [new CommittedPosition(partition, offset)]), default);
        if (Pick(true, false))
        {
            GroupId id = Ok(broker.Metadata.Image.FindGroup(group)).Id;
            await ProposeAsync(
                new AlterOffsetsCommand([
                    new OffsetChange(OffsetChangeKind.Commit, id, [new StoredOffset(partition, offset, random.Next(5), Value())]),
                ])
            );
        }

        await (
            random.Next(5) == 0 ? broker.Groups.DeleteAsync(group, default) : broker.Groups.PauseAsync(group, Pick(true, false), default)
        );
    }

    private async Task MaintainAsync(TopicImage topic, TopicPartition partition)
    {
        if (random.Next(4) == 0)
        {
            Ok(await broker.Topics.AddPartitionsAsync(topic.Name, topic.Partitions.Count + 1, null, default));
            await broker.WhileTimePassesAsync(() =>
                Eventually.TrueAsync(
                    () => broker.Topics.Describe(topic.Name).Value.Partitions[^1].Origin is { End.IsNone: false },
                    "the split is complete"
                )
            );

            // A schedule rejects changes while it follows its key to the added partition.
            TopicImage grown = Ok(broker.Topics.Describe(topic.Name));
            await broker.WhileTimePassesAsync(() =>
                Eventually.TrueAsync(() => AreSchedulesInPlaceAsync(grown), "the schedules have moved")
            );
        }
        else if (topic.Settings.CleanupPolicy.Compacts())
        {
            PartitionLoop loop = broker.LoopOf(partition);
            await loop.MaintainAsync();
            await loop.Maintenance.CompactAsync(topic.Settings, long.MaxValue, default);
        }
        else if (random.Next(2) == 0)
        {
            await ReleaseAsync(broker.LoopOf(partition));
        }
        else
        {
            Ok(
                await broker.Partitions.DeleteMessagesAsync(
                    partition,
                    new Offset(random.NextInt64((await broker.OffsetsAsync(partition)).HighWatermark.Value + 1)),
                    default
                )
            );
        }
    }

    /// <summary>The record asks for all offsets, and the partition keeps those that a group has not settled.</summary>
    private async Task ReleaseAsync(PartitionLoop loop)
    {
        GroupId[] groups = Ok(await loop.InspectAsync(static state => state.Cursors.All.Select(static one => one.Key).ToArray()));
        foreach (
            SharedBuffer record in ReleasedMessages.Records(
                loop.LogStart,
                groups,
                OffsetSet.Of(new OffsetRange(Offset.Zero, loop.StableEnd)),
                Now
            )
        )
        {
            Assert.Equal(default, (await loop.AppendStateAsync(record, loop.LeadingEpoch)).Error);
        }

        await loop.MaintainAsync();
        await loop.Deletions.Space.Round;
    }

    private async Task<bool> AreSchedulesInPlaceAsync(TopicImage topic)
    {
        Result<bool>[] mustMove = await Task.WhenAll(
            PartitionsOf(topic)
                .SkipLast(1) // no key has left the newest partition
                .Select(partition =>
                    broker
                        .LoopOf(partition)
                        .InspectAsync(state =>
                            state.Schedule.Recurring.Values.Any(one =>
                                ScheduleRouting.MustMove(topic, partition.Partition, one.Status, one.Batch.Span)
                            )
                        )
                )
        );
        return mustMove.All(static result => result is { IsOk: true, Value: false });
    }

    private async Task ChangeSchemasAsync()
    {
        string subject = Pick("orders-value", "orders value", "acme/jobs-value");
        await broker.Schemas.RegisterAsync(subject, new SchemaDraft(SchemaType.Json, $$"""{"title":"{{random.Next(8)}}"}""", []), default);
        await ProposeAsync(
            Pick<MetadataCommand>(
                new DeleteSchemasCommand(subject, random.Next(3), false),
                new DeleteSchemasCommand(subject, random.Next(3), true),
                new SetSchemaSettingCommand(
                    Pick(subject, "unused", string.Empty),
                    SchemaSetting.Compatibility,
                    (int)Pick(Enum.GetValues<CompatibilityLevel>()),
                    false
                ),
                new SetSchemaSettingCommand(subject, SchemaSetting.Mode, (int)Pick(SchemaMode.ReadWrite, SchemaMode.ReadOnly), false)
            )
        );
    }

    private Task ChangeClusterAsync()
    {
        AccessRule rule = new()
        {
            Subject = AccessSubject.User(Value()),
            Actions = AccessActions.Publish,
            Resource = ResourceKind.Topic,
            Name = Pick(Topics),
            IsDenied = Pick(true, false),
        };
        AccessKey key = new()
        {
            Id = $"{next:D12}",
            User = Value(),
            Roles = [],
            Tenant = Pick("default", "acme"),
            Created = Now,
            Salt = NewGuid().ToByteArray(),
            Hash = new byte[AccessKey.HashLength],
        };
        return ProposeAsync(
            Pick<MetadataCommand>(
                new AlterAccessCommand([new AccessChange.AddRule(rule), new AccessChange.AddRule(rule with { IsPrefix = true })], true),
                new AlterAccessCommand([new AccessChange.RemoveRule(random.Next(1, 4))], true),
                new AlterAccessCommand([new AccessChange.AddKey(key)], true),
                new AlterSettingsCommand(null, [new SettingChange(Pick("log-level", "groups.max-in-flight"), Value())]),
                new AlterAccessCommand(
                    [new AccessChange.AddKey(key with { Salt = [], Hash = [], Password = new(false, 4096, key.Salt, key.Hash, key.Hash) })],
                    true
                ),
                new SetReassignmentRateCommand(random.Next(1, 9) << 20),
                new AlterTenantCommand(
                    new TenantChange.SetQuota(new(QuotaKind.User, Value()), Quota.None.With(Pick([.. QuotaResources.All]), next))
                )
            )
        );
    }

    private async Task ProposeAsync(MetadataCommand command) => Ok(await broker.Metadata.ProposeAsync(command, default));

    private T Pick<T>(params T[] choices) => choices[random.Next(choices.Length)];

    private string Value() => $"v{next++}";

    private Guid NewGuid() => new(next++, 1, 0, new byte[8]);
}
