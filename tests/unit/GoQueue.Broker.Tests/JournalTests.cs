using GoQueue.Broker.Journaling;
using GoQueue.Broker.Operations;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Broker.Tests.Controller;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata.Commands;
using GoQueue.Storage.Directories;
using GoQueue.Storage.Journal;
using GoQueue.Testing;

namespace GoQueue.Broker.Tests;

public sealed class JournalTests
{
    [Fact]
    public async Task Many_partitions_share_one_flush_and_recover_with_the_journal_turned_off()
    {
        await using TestBroker broker = Open();
        TopicPartition[] partitions = await CreateAndPublishAsync(broker);
        long flushes = broker.Disk.Flushes;
        await PublishTogetherAsync(broker, partitions, "b");
        Assert.Equal(flushes + 1, broker.Disk.Flushes);
        await CrashAndExpectAsync(broker, partitions, "0=a", "1=b");
    }

    [Fact]
    public async Task A_failed_journal_flush_fails_no_publish()
    {
        await using TestBroker broker = Open();
        TopicPartition[] partitions = await CreateAndPublishAsync(broker);
        broker.Disk.FailFlush = broker.Disk.Flushes + 1;
        await PublishTogetherAsync(broker, partitions, "b");
        await PublishTogetherAsync(broker, partitions, "c");
        await CrashAndExpectAsync(broker, partitions, "0=a", "1=b", "2=c");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Speed", "Slow")]
    public async Task Only_a_clean_stop_deletes_the_journal(bool isHurried)
    {
        TestBroker broker = Open();
        TopicPartition[] partitions = await CreateAndPublishAsync(broker);
        await (isHurried ? broker.CloseInAHurryAsync() : Task.CompletedTask);
        await broker.DisposeAsync();
        Assert.Equal(isHurried, broker.Disk.Root.Exists(SharedJournal.DirectoryName));
        await CrashAndExpectAsync(broker, partitions, "0=a");
    }

    [Theory]
    [InlineData("manifest")]
    [InlineData("manifest-copy")]
    public async Task A_missing_manifest_loses_nothing(string name)
    {
        await using TestBroker broker = Open();
        TopicPartition[] partitions = await CreateAndPublishAsync(broker);
        broker.Disk.Crash(CrashMode.DropUnflushed);
        ILogDirectory journal = broker.Disk.Root.Subdirectory(SharedJournal.DirectoryName);
        Assert.True(journal.Exists(name));
        journal.Delete(name);
        journal.Sync();

        await CrashAndExpectAsync(broker, partitions, "0=a");
    }

    [Fact]
    public async Task Offline_recovery_includes_journaled_messages()
    {
        await using TestBroker broker = Open();
        TopicPartition[] partitions = await CreateAndPublishAsync(broker);
        broker.Disk.Crash(CrashMode.DropUnflushed);
        ILogDirectory parent = broker.Disk.Root.Subdirectory("partitions");
        UnixMillis now = UnixMillis.From(broker.Time);
        JournalRecovery.Run(broker.Disk.Root, parent, now);
        Assert.All(partitions, id => Assert.Equal(new Offset(1), StoppedPartition.Read(parent.Subdirectory(id.ToString()), id, now).End));
    }

    [Fact]
    public async Task The_journal_needs_format_level_2_and_in_auto_mode_concurrent_writes()
    {
        SharedMetadata cluster = new();
        await using NodeMetadata metadata = cluster.Join(new NodeId("n1"));
        cluster.Decide(new FormClusterCommand("cluster") { Level = FormatLevel.One });
        TestClock time = new();
        JournalPolicy forced = new(JournalMode.On, metadata, time);
        Assert.False(forced.WantsJournal);
        cluster.Decide(new RaiseLevelCommand(FormatLevel.Two));
        Assert.True(forced.WantsJournal);

        JournalPolicy auto = new(JournalMode.Auto, metadata, time);
        auto.BeginDirectWrite();
        Assert.False(auto.WantsJournal);
        auto.BeginDirectWrite();
        Assert.True(auto.WantsJournal);
        time.Advance(TimeSpan.FromSeconds(1));
        Assert.False(auto.WantsJournal);
    }

    [Fact]
    public async Task A_failed_command_does_not_leave_the_next_one_waiting()
    {
        await using TestBroker broker = TestBroker.Open();
        PartitionLoop loop = broker.LoopOf(await broker.CreateAsync("orders"));
        broker.Turns.Hold();
        Task<Result<int>>[] commands =
        [
            loop.InspectAsync<int>(static _ => throw new IOException("injected")),
            loop.InspectAsync(static _ => 1),
        ];
        broker.Turns.Release();
        await Eventually.TrueAsync(() => Array.TrueForAll(commands, static command => command.IsCompleted), "both commands end");
        Assert.Equal(ErrorCode.StorageFailure, (await commands[1]).Error.Code);
    }

    private static TestBroker Open() =>
        TestBroker.Open(configure: static options =>
            options with
            {
                JournalMode = JournalMode.On,
                Journal = new JournalOptions { MaxBytes = 1 << 20 },
            }
        );

    private static async Task<TopicPartition[]> CreateAndPublishAsync(TestBroker broker)
    {
        await broker.CreateAsync("orders", partitions: 20);
        TopicPartition[] partitions = broker.PartitionsOf("orders");
        await PublishTogetherAsync(broker, partitions, "a");
        Assert.True(broker.Disk.Root.Exists(SharedJournal.DirectoryName));
        return partitions;
    }

    private static async Task PublishTogetherAsync(TestBroker broker, TopicPartition[] partitions, string value)
    {
        broker.Turns.Hold();
        Task<PublishReceipt>[] publishes = [.. partitions.Select(id => broker.LoopOf(id).Publish(Batches.Of(value), Acks.All).AsTask())];
        broker.Turns.Release();
        Assert.All(await Task.WhenAll(publishes), static receipt => Assert.True(receipt is { IsOk: true, Flushed: true }));
    }

    private static async Task CrashAndExpectAsync(TestBroker broker, TopicPartition[] partitions, params string[] expected)
    {
        broker.Disk.Crash(CrashMode.DropUnflushed);
        await using TestBroker restarted = TestBroker.Open(broker.Disk, TestBroker.WithoutJournal);
        Assert.False(broker.Disk.Root.Exists(SharedJournal.DirectoryName));
        foreach (TopicPartition partition in partitions)
        {
            Assert.Equal(expected, await restarted.ReadAllAsync(partition));
            Assert.True(restarted.LoopOf(partition).DamagedAt.IsNone);
        }
    }
}
