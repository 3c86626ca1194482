using System.Collections;
using System.Globalization;
using GoQueue.Broker.Backups.Cuts;
using GoQueue.Broker.Operations;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;
using GoQueue.Partitions.Cursors;
using GoQueue.Storage.Directories;
using GoQueue.Testing;
using static GoQueue.Broker.Tests.Backups.TestBackup;

namespace GoQueue.Broker.Tests.Backups;

/// <summary>
/// Builds a random state, backs it up, and restores it with interruptions and restarts. Then compares the state of both brokers, and their
/// responses to the same requests.
/// </summary>
[Trait("Speed", "Scaled")]
public sealed class BackupRoundTripTests
{
    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, Iterations.Of(12))];

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task A_restored_broker_behaves_like_the_original(int seed)
    {
        Random random = new(seed);
        VirtualDisk originalDisk = new();
        TestBackup backup = await BackUpFinalStateAsync(
            now => TestBroker.Open(originalDisk, now: now),
            source => new RandomState(source, random).BuildAsync(random.Next(20, 250)),
            static source => CreateAsync(source.Api)
        );

        VirtualDisk restoredDisk = new();
        for (int maxWrites = 1; ; maxWrites *= 3)
        {
            await using TestBroker target = TestBroker.Open(restoredDisk);
            Ok(await backup.RestoreAsync(target.Api, random.Next(100, 3000), maxWrites));
            if (Ok(await backup.RestoreAsync(target.Api, random.Next(100, 3000), maxWrites)))
            {
                break;
            }
        }

        Compare(await ObserveAsync(originalDisk), await ObserveAsync(restoredDisk));
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task A_broker_restored_from_incremental_cuts_behaves_like_the_original(int seed)
    {
        Random random = new(seed);
        BackupSite site = new();
        (VirtualDisk originalDisk, VirtualDisk restoredDisk) = (new(), new());
        await BackUpFinalStateAsync(now => site.Open(tier: null, originalDisk, now: now), BuildAsync, CutAsync);

        await using (TestBroker target = site.Open(tier: null, restoredDisk))
        {
            Ok(await target.Api.BackupJobs.RunAsync(new BackupJobRequest(BackupJobKind.Restore, BackupSite.OneOff), default));
        }

        List<string> expected = await ObserveAsync(originalDisk);
        expected[0] = string.Join(' ', expected[0].Split(' ').Select(SkipAhead));
        Compare(expected, await ObserveAsync(restoredDisk));

        static async Task<BackupReport> CutAsync(TestBroker source) =>
            Ok(await source.Api.BackupJobs.RunAsync(new BackupJobRequest(BackupJobKind.Create, BackupSite.OneOff), default));

        async Task BuildAsync(TestBroker source)
        {
            await new RandomState(source, random).BuildAsync(random.Next(20, 250), () =>
                random.Next(20) == 0 ? CutAsync(source) : Task.CompletedTask
            );

            // A restore replaces what a dead-letter topic inherits from its former sources by ACLs of that topic.
            foreach (AccessRule denial in RestoredAccess.DenialsOfFormerSources(source.Metadata.Image))
            {
                Ok(await source.Metadata.ProposeAsync(new AlterAccessCommand([new AccessChange.AddRule(denial)], true), default));
            }
        }
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task A_promoted_standby_behaves_like_a_cold_restore_of_the_same_backup(int seed)
    {
        Random random = new(seed);
        BackupSite site = new();
        (VirtualDisk promotedDisk, VirtualDisk coldDisk) = (new(), new());
        await using (TestBroker primary = site.Open(now: new DateTimeOffset(2000, 1, 1, 1, 0, 0, TimeSpan.Zero)))
        await using (TestBroker standby = site.Open("saved/west", promotedDisk))
        await using (TestBroker cold = site.Open(tier: null, coldDisk))
        {
            await BackupSite.BackUpAsync(primary);
            Ok(await BackupSite.RunAsync(standby, BackupJobKind.Follow, BackupSite.Tier));
            await new RandomState(primary, random).BuildAsync(random.Next(20, 250), () =>
                random.Next(15) == 0 ? BackupSite.SyncAsync(primary, standby) : Task.CompletedTask
            );
            await BackUpAtRestAsync(primary, static source => BackupSite.BackUpAsync(source));
            Ok(await BackupSite.RunAsync(primary, BackupJobKind.Freeze, string.Empty));

            // Both clocks are slow, so that neither broker expires a lease or delivers a delayed message before the comparison.
            Ok(await cold.Api.BackupJobs.RunAsync(new BackupJobRequest(BackupJobKind.Restore, BackupSite.Tier), default));
            Ok(await standby.Api.BackupJobs.RunAsync(new BackupJobRequest(BackupJobKind.Promote, string.Empty), default));
        }

        Compare(await ObserveAsync(coldDisk), await ObserveAsync(promotedDisk));
    }

    /// <summary>
    /// Returns a backup after whose start the broker appended nothing. The broker records expired leases, dead letters and skipped offsets
    /// in the background until it closes, so an earlier backup is not the final state of its disk.
    /// </summary>
    private static async Task<T> BackUpFinalStateAsync<T>(
        Func<DateTimeOffset?, TestBroker> open,
        Func<TestBroker, Task> build,
        Func<TestBroker, Task<T>> backUp
    )
    {
        for (DateTimeOffset? closedAt = null; ; )
        {
            T backup;
            List<(PartitionLoop Loop, Offset End)> ends;
            await using (TestBroker broker = open(closedAt))
            {
                await (closedAt is null ? build(broker) : Task.CompletedTask);
                (backup, ends) = await BackUpAtRestAsync(broker, backUp);
                closedAt = broker.Time.GetUtcNow();
            }

            if (ends.TrueForAll(static backedUp => backedUp.Loop.LogEnd == backedUp.End))
            {
                return backup;
            }
        }
    }

    private static async Task<(T Backup, List<(PartitionLoop Loop, Offset End)> Ends)> BackUpAtRestAsync<T>(
        TestBroker broker,
        Func<TestBroker, Task<T>> backUp
    )
    {
        while (true)
        {
            await Eventually.TrueAsync(IsAtRest, "expired leases and dead letters are recorded");
            List<PartitionOffsets> before = await OffsetsAsync();
            List<(PartitionLoop, Offset)> ends = [.. Partitions().Select(broker.LoopOf).Select(static loop => (loop, loop.HighWatermark))];
            T backup = await backUp(broker);
            if (IsAtRest() && before.SequenceEqual(await OffsetsAsync()))
            {
                return (backup, ends);
            }
        }

        bool IsAtRest() => !broker.Leader.Deliveries.IsExpiring && broker.Metadata.Image.Transactions.OpenCount == 0;

        IEnumerable<TopicPartition> Partitions() => broker.Metadata.Image.Topics.SelectMany(PartitionsOf);

        async Task<List<PartitionOffsets>> OffsetsAsync() => [.. await Task.WhenAll(Partitions().Select(broker.OffsetsAsync))];
    }

    /// <summary>Adds the gap by which a restore from a cut fences the clients of the original cluster.</summary>
    private static string SkipAhead(string formatted)
    {
        int valueAt = formatted.LastIndexOf('=') + 1;
        long gap = formatted[..valueAt] switch
        {
            "GroupImage.Epoch=" or "GroupImage.NextMember=" => 1_000_000,
            "MetadataImage.NextProducerId=ProducerId.Value=" => 1_000_000_000,
            string name
                when name.EndsWith("Registry.NextId=", StringComparison.Ordinal)
                    || name.EndsWith("Registry.NextRule=", StringComparison.Ordinal) => 10_000,
            _ => 0,
        };
        return gap == 0 ? formatted : $"{formatted[..valueAt]}{long.Parse(formatted.AsSpan(valueAt), CultureInfo.InvariantCulture) + gap}";
    }

    private static void Compare(List<string> original, List<string> restored)
    {
        Assert.All(original.Zip(restored), static pair => Assert.Equal(pair.First, pair.Second));
        Assert.Equal(original.Count, restored.Count);
    }

    private static async Task<List<string>> ObserveAsync(VirtualDisk disk)
    {
        await using TestBroker broker = TestBroker.Open(disk);
        MetadataImage image = broker.Metadata.Image;
        List<string> facts = [Format(image, image)];
        foreach (TopicImage topic in image.Topics)
        {
            facts.Add(Format(Ok(await broker.Schedules.ListAsync(topic, default)).Schedules, image));
            facts.Add(Format(Ok(await broker.Delayed.ListAsync(topic, 1000, default)), image));
            foreach (TopicPartition partition in PartitionsOf(topic))
            {
                Offset start = (await broker.OffsetsAsync(partition)).LogStart;
                List<string> messages = await broker.ReadAllAsync(partition, start.Value);
                facts.Add($"{topic.Name}/{partition.Partition} from {start}: {string.Join(' ', messages)}");
                facts.Add(
                    Ok(
                        await broker
                            .LoopOf(partition)
                            .InspectAsync(state => Format((state.Cursors.All, state.Cursors.Released, state.Transactions), image))
                    )
                );
            }
        }

        // Polls change the state, also that of other topics, so they follow all reads.
        foreach (TopicImage topic in image.Topics)
        {
            foreach (GroupImage group in image.Groups.Where(group => group.Name == $"{topic.Name}-{group.Order}"))
            {
                facts.Add(
                    $"{group.Name} receives {await DrainAsync(new Worker(broker.Groups, group.Name, topic.Name, order: group.Order))}"
                );
            }

            // An added partition also finds the ids in its parent, so it is probed before the parent stores new ones.
            foreach (TopicPartition partition in PartitionsOf(topic).Reverse())
            {
                PublishReceipt retry = await broker.PublishAsync(
                    partition,
                    Batches.WithIds([.. Enumerable.Range(0, RandomState.MessageIds).Select(static id => $"id-{id}=retry")])
                );
                facts.Add($"{retry.Error.Code}, duplicates {Format(retry.Duplicates, image)}");
            }
        }

        return facts;
    }

    private static async Task<string> DrainAsync(Worker worker)
    {
        List<string> received = [];

        // A poll reads a limited number of segments, so it can be empty although messages remain.
        for (int emptyPolls = 0; emptyPolls < 10; )
        {
            IReadOnlyList<Delivered> messages = await worker.PollAsync();
            emptyPolls = messages.Count == 0 ? emptyPolls + 1 : 0;
            received.AddRange(messages.Select(static one => $"{one.Partition.Partition}/{one.Offset} attempt {one.Attempt}"));
            await (messages.Count > 0 ? worker.AckAsync(messages) : Task.CompletedTask);
        }

        return string.Join(", ", received.Order(StringComparer.Ordinal));
    }

    /// <summary>Formats every field that is not declared as omitted or derived, with names instead of ids.</summary>
    private static string Format(object? value, MetadataImage image) =>
        value switch
        {
            null or IConvertible => Convert.ToString(value, CultureInfo.InvariantCulture)!,
            TopicId id => image.TryGetTopic(id, out TopicImage? topic) ? topic.Name : id.ToString(),
            GroupId id => image.TryGetGroup(id, out GroupImage? group) ? group.Name : id.ToString(),
            // This outcome refers to its copy by a topic id, which a backup omits.
            RangeOutcome { Kind: OutcomeKind.DeadLettered } dead => Format(dead with { Kind = OutcomeKind.Unknown }, image),
            ReadOnlyMemory<byte> bytes => Convert.ToHexString(bytes.Span),
            byte[] bytes => Convert.ToHexString(bytes),
            long[] numbers => string.Join(' ', numbers),
            IEnumerable items =>
                $"[{string.Join(", ", items.Cast<object>().Select(item => Format(item, image)).Order(StringComparer.Ordinal))}]",
            _ => string.Join(
                ' ',
                from field in BackupDecisions.FieldsOf(value.GetType())
                let name = BackupDecisions.NameOf(field)
                where BackupDecisions.ByField.GetValueOrDefault(name, BackupDecisions.Restored) == BackupDecisions.Restored
                select $"{name}={Format(field.GetValue(value), image)}"
            ),
        };
}
