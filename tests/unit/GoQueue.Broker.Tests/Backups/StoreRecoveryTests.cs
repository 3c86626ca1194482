using GoQueue.Broker.Backups.Cuts;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Broker.Transactions;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Recovery;
using GoQueue.Metadata.Topics;
using GoQueue.Metadata.Transactions;
using GoQueue.Storage;
using GoQueue.Storage.Directories;
using GoQueue.Testing;
using static GoQueue.Broker.Tests.Backups.BackupSite;

namespace GoQueue.Broker.Tests.Backups;

/// <summary>The first start after <c>goqueue cluster recover</c>, on a survivor without a current copy of the partition.</summary>
public sealed class StoreRecoveryTests
{
    private readonly BackupSite site = new();

    [Fact]
    public async Task A_partition_gets_the_ranges_that_were_uploaded_after_the_newest_backup()
    {
        await using TestBroker lost = site.Open();
        TopicPartition partition = await lost.CreateAsync("orders", new TopicSettingsPatch { Tiered = true });
        await lost.PublishAsync(partition, Batches.Of("early"));
        await BackUpAsync(lost);
        Offset late = (await lost.PublishAsync(partition, Batches.Of("late"))).BaseOffset;
        await Eventually.TrueAsync(
            () =>
            {
                lost.Time.Advance(TimeSpan.FromSeconds(30));
                return lost.LoopOf(partition).Tier.Manifest.End > late;
            },
            "the message is uploaded"
        );

        Assert.True(await RecoverAsync(lost, partition) > late);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_recovery_skips_a_corrupt_manifest_and_a_restore_names_its_backup()
    {
        await using TestBroker lost = site.Open();
        TopicPartition partition = await lost.CreateAsync("orders");
        await lost.PublishAsync(partition, Batches.Of("early"));
        await BackUpAsync(lost);
        await BackUpAsync(lost);
        await site.Bucket.PutAsync(site.Keys("tier/cuts/")[^1], [new byte[8]], default);

        Assert.Equal(new Offset(1), await RecoverAsync(lost, partition));
        await using TestBroker target = site.Open("other");
        Assert.Contains("backup 0-2 cannot", (await RunAsync(target, BackupJobKind.DryRun, Tier)).Error.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_later_leaders_backup_replaces_a_longer_uncommitted_tail()
    {
        const int tailEnd = 20;
        VirtualDisk survivor = new();
        await using TestBroker lost = site.Open();
        TopicPartition partition = await lost.CreateAsync("orders");
        PartitionImage before = lost.Metadata.Image.Topics[0].Partitions[0];
        LeaderEpoch epoch = before.LeaderEpoch;
        PartitionChange election = new()
        {
            Partition = partition,
            Expected = before.PartitionEpoch,
            Leader = before.Leader,
            InSync = before.InSync,
            SkipsEpochs = true,
        };
        (await lost.Metadata.ProposeAsync(new AlterPartitionsCommand([election]), default)).Require();
        await Eventually.TrueAsync(() => lost.LoopOf(partition).LeadingEpoch > epoch, "the next epoch begins");
        using (PartitionLog log = OpenLog(survivor.Root, partition, lost.Time))
        {
            log.Epochs.Assign(epoch, Offset.Zero);
            using SharedBuffer batch = Batches.Of([.. Enumerable.Repeat("uncommitted", tailEnd)]);
            RecordBatchHeader.Stamp(batch.Span, Offset.Zero, epoch);
            log.Append([batch], UnixMillis.From(lost.Time));
            log.Flush();
        }

        Offset late = (await lost.PublishAsync(partition, Batches.Of("late"))).BaseOffset;
        await BackUpAsync(lost);

        Offset end = await RecoverAsync(lost, partition, survivor);
        Assert.InRange(end.Value, late.Value + 1, tailEnd - 1);
    }

    [Theory]
    [InlineData(0, 0, 2)]
    [InlineData(3, 0, 2)]
    [InlineData(0, 1, 0)]
    [Trait("Speed", "Slow")]
    public async Task A_purge_that_the_survivor_missed_stays_in_effect_unless_a_later_leader_reused_its_offsets(
        int longer,
        int laterEpochs,
        long start
    )
    {
        VirtualDisk survivor = new();
        await using TestBroker lost = site.Open();
        TopicPartition partition = await lost.CreateAsync("orders");
        await lost.PublishAsync(partition, Batches.Of("purged", "purged", "kept"));
        (await lost.Partitions.DeleteMessagesAsync(partition, new Offset(2), default)).Require();
        await BackUpAsync(lost);
        LeaderEpoch epoch = new(lost.LoopOf(partition).LeadingEpoch.Value + laterEpochs);
        using (PartitionLog log = OpenLog(survivor.Root, partition, lost.Time))
        {
            log.Epochs.Assign(epoch, Offset.Zero);
            using SharedBuffer batch = Batches.Of([.. Enumerable.Repeat("value", (int)lost.LoopOf(partition).LogEnd.Value + longer)]);
            RecordBatchHeader.Stamp(batch.Span, Offset.Zero, epoch);
            log.Append([batch], UnixMillis.From(lost.Time));
            log.Flush();
        }

        await RecoverAsync(lost, partition, survivor);

        using PartitionLog recovered = OpenLog(survivor.Root, partition, lost.Time);
        Assert.Equal(start, recovered.ReportedStart.Value);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_partition_that_is_damaged_in_the_newest_backup_continues_from_an_earlier_one()
    {
        await using TestBroker lost = site.Open();
        TopicPartition partition = await lost.CreateAsync("orders");
        await lost.PublishAsync(partition, Batches.Of("early"));
        await BackUpAsync(lost);
        await lost.PublishAsync(partition, Batches.Of("damaged"));
        await BackUpAsync(lost);
        Assert.Equal(1, await site.CorruptAsync("tier/parts/", "damaged"));

        Assert.Equal(new Offset(1), await RecoverAsync(lost, partition));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Trait("Speed", "Slow")]
    public async Task A_transaction_that_is_open_in_the_backup_ends_as_in_the_survivors_other_partitions(bool commits)
    {
        TestBroker lost = site.Open();
        TopicPartition debit = await lost.CreateAsync("debit");
        TopicPartition credit = await lost.CreateAsync("credit");
        TransactionId open = (await lost.Transactions.BeginAsync(new BeginRequest("transfer", null, string.Empty), default))
            .Require()
            .Current;
        foreach (TopicPartition partition in new[] { debit, credit })
        {
            Assert.True(
                (await lost.PublishAsync(partition, Batches.Within(new ProducerIdentity(open.Producer, open.Epoch), 0, "ten"))).IsOk
            );
        }

        await BackUpAsync(lost);
        (
            await lost.Transactions.EndAsync(
                new TransactionReference("transfer", new ProducerIdentity(open.Producer, open.Epoch)),
                commits,
                default
            )
        ).Require();
        await Eventually.TrueAsync(() => !lost.Metadata.Image.Transactions.Open.Any(), "the markers are written");

        await Survivor.RecoverAsync(lost, site, credit);

        await using TestBroker recovered = site.Open(disk: lost.Disk, now: lost.Time.GetUtcNow());
        string[] expected = commits ? ["0=ten"] : [];
        Assert.Equal(expected, await recovered.ReadAllAsync(debit));
        Assert.Equal(expected, await recovered.ReadAllAsync(credit));
    }

    [Theory]
    [InlineData(false, 2, true, false)]
    [InlineData(true, 2, true, true)]
    [InlineData(true, 1, false, true)]
    [Trait("Speed", "Slow")]
    public async Task The_survivors_messages_stay_on_disk_if_their_range_is_damaged(bool isDamaged, int local, bool isAdopted, bool isKept)
    {
        VirtualDisk survivor = new();
        await using TestBroker lost = site.Open();
        TopicPartition partition = await BackupSafetyTests.FillAsync(lost, "orders", new TopicSettingsPatch { Tiered = true });
        await BackUpAsync(lost);
        await lost.PublishAsync(partition, Batches.Of(new string('y', 300_000)));
        await BackUpAsync(lost);
        LeaderEpoch epoch = lost.LoopOf(partition).LeadingEpoch;
        using (PartitionLog log = OpenLog(survivor.Root, partition, lost.Time))
        {
            log.Epochs.Assign(epoch, Offset.Zero);
            using SharedBuffer batch = Batches.Of([.. Enumerable.Repeat("kept", local)]);
            RecordBatchHeader.Stamp(batch.Span, Offset.Zero, epoch);
            log.Append([batch], UnixMillis.From(lost.Time));
            log.Flush();
        }

        if (isDamaged)
        {
            Assert.Equal(1, await site.CorruptAsync("tier/data/", "orders-secret"));
        }

        Assert.Equal(isAdopted ? lost.LoopOf(partition).LogEnd.Value : local, (await RecoverAsync(lost, partition, survivor)).Value);
        using PartitionLog recovered = OpenLog(survivor.Root, partition, lost.Time);
        Assert.Equal(isKept, recovered.StartOffset == Offset.Zero);
    }

    private static PartitionLog OpenLog(VirtualLogDirectory data, TopicPartition partition, TimeProvider time) =>
        PartitionLog.Open(
            data.Subdirectory("partitions").Subdirectory(partition.ToString()),
            LogIdentity.Of(partition),
            new PartitionLogOptions(),
            UnixMillis.From(time)
        );

    /// <summary>Returns the end offset of the recovered log.</summary>
    private async Task<Offset> RecoverAsync(TestBroker lost, TopicPartition partition, VirtualDisk? survivor = null)
    {
        VirtualLogDirectory data = (survivor ?? new VirtualDisk()).Root;
        RecoveryMarker.Create(data, lost.Metadata.Image);
        StoreRecovery recovery = new(
            new BrokerOptions { Node = new NodeId("n1") },
            new PrefixedStore(site, "tier"),
            lost.Time,
            lost.BrokerSide().Logger,
            data
        );
        MetadataImage image = SurvivorMetadata.WithNewOwner(lost.Metadata.Image, Guid.AllBitsSet);
        await lost.WhileTimePassesAsync(async () => Assert.Null(await recovery.RunAsync(image, static _ => { }, default)));
        using PartitionLog log = OpenLog(data, partition, lost.Time);
        return log.EndOffset;
    }
}
