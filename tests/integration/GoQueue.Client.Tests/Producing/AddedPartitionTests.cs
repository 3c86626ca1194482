using System.Globalization;
using GoQueue.Client.Tests.Fixtures;
using GoQueue.Core;

namespace GoQueue.Client.Tests.Producing;

/// <summary>Partitions are added while messages are on their way to those that had their keys.</summary>
public sealed class AddedPartitionTests
{
    private const int Keys = 20;
    private const int Messages = 1000;

    /// <summary>
    /// A producer that hears of the new partitions only after readers were told that none of their keys comes to the old ones any more: 1.
    /// A part of the messages is stored. 2. The others wait, as if this process stood still. 3. Partitions are added, and what is late is
    /// refused. 4. All goes on.
    /// </summary>
    [Theory]
    [InlineData(false, ProducerAcks.All)]
    [InlineData(true, ProducerAcks.All)]
    [InlineData(false, ProducerAcks.None)]
    public async Task Z4_what_comes_too_late_for_a_partition_goes_where_its_keys_are_now_and_keeps_their_order(
        bool isCompressed,
        ProducerAcks acks
    )
    {
        await using ClientFixture fixture = await ClientFixture.StartAsync(systemTime: true);
        fixture.Server.AddTopic("t", partitions: 2);
        int partitions = 2;
        TaskCompletionSource awake = new(TaskCreationOptions.RunContinuationsAsynchronously);
        fixture.Server.BeforePublish = () => fixture.Server.Publishes < 20 ? Task.CompletedTask : awake.Task;
        fixture.Server.OnPublish = (_, request) =>
            request.KnownPartitions < Volatile.Read(ref partitions) ? PublishPlan.Refuse(ErrorCode.PreconditionFailed) : PublishPlan.Store;
        GoQueueProducer producer = fixture.Producer(
            new ProducerOptions
            {
                Acks = acks,
                BatchMessages = 5,
                MaxBatchBytes = 1024,
                Linger = TimeSpan.FromMilliseconds(1),
                Connections = 2,
                Compression = isCompressed ? Core.Records.CompressionCodec.Gzip : Core.Records.CompressionCodec.None,
            }
        );

        Task<IReadOnlyList<DeliveryReport>> before = producer.SendBatchAsync("t", [.. Enumerable.Range(0, Messages / 2).Select(Message)]);
        await Testing.Eventually.TrueAsync(() => fixture.Server.Publishes >= 20, "the first messages are stored");
        ScriptedPartition[] stored = fixture.Server.SplitTopic("t");
        Volatile.Write(ref partitions, 4);
        awake.SetResult();
        Task<IReadOnlyList<DeliveryReport>> after = producer.SendBatchAsync(
            "t",
            [.. Enumerable.Range(Messages / 2, Messages / 2).Select(Message)]
        );
        await producer.FlushAsync(); // waits for what goes elsewhere, too

        List<string>[] values = [.. stored.Select(partition => partition.Values())];
        // the old partitions first, as their readers do
        int[] inOrder = [.. values.SelectMany(of => of).Select(value => int.Parse(value, CultureInfo.InvariantCulture))];
        Assert.Equal(Enumerable.Range(0, Messages), inOrder.Order());
        Assert.All(inOrder.GroupBy(number => number % Keys), key => Assert.Equal(key.Order(), key));
        Assert.NotEmpty(values[2]);
        DeliveryReport[] reports = [.. await before, .. await after];
        Assert.All(reports.Index(), report =>
            Assert.Contains(
                $"{report.Index}",
                acks == ProducerAcks.None ? values[report.Item.Partition] : [values[report.Item.Partition][(int)report.Item.Offset]]
            )
        );

        await producer.DisposeAsync();
        Assert.Equal((0, 0, 0L), (producer.Context.Counters.HeldBuffers, producer.Context.Builders.Rented, producer.Context.Memory.Used));
    }

    /// <summary>
    /// One of two partitions has no leader while partitions are added: 1. A message for it waits. 2. The topic gets four. 3. Keys of the
    /// other one and of its new half go on; those that share keys with the first wait behind its message. 4. It has a leader again.
    /// </summary>
    [Fact]
    public async Task Z4_only_partitions_that_share_keys_with_one_without_a_leader_wait_for_it()
    {
        await using ClientFixture fixture = await ClientFixture.StartAsync(systemTime: true);
        fixture.Server.AddTopic("t", partitions: 2);
        int silent = 0;
        fixture.Server.OnPublish = (_, request) =>
            request.Partition == Volatile.Read(ref silent) ? PublishPlan.Refuse(ErrorCode.NotLeader) : PublishPlan.Store;
        GoQueueProducer producer = fixture.Producer();
        await producer.SendAsync("t", ProducerMessage.OfText(null, "known") with { Partition = 1 });

        Task<IReadOnlyList<DeliveryReport>> before = producer.SendBatchAsync("t", [.. Enumerable.Range(0, Keys).Select(Message)]);
        await Testing.Eventually.TrueAsync(() => fixture.Server.Publishes > 3, "the partition without a leader was tried");
        ScriptedPartition[] stored = fixture.Server.SplitTopic("t");
        await Testing.Eventually.TrueAsync(() => producer.Context.Catalog.Find("t")?.Partitions.Length == 4, "the client has heard");
        Task<DeliveryReport>[] after =
        [
            .. Enumerable.Range(Keys, Keys).Select(number => producer.SendAsync("t", Message(number)).AsTask()),
        ];

        await Testing.Eventually.TrueAsync(
            () =>
                stored[1]
                    .Values()
                    .Concat(stored[3].Values())
                    .Count(value => value != "known" && int.Parse(value, CultureInfo.InvariantCulture) >= Keys)
                    == after.Count(done => done.IsCompleted)
                && after.Any(done => done.IsCompleted),
            "the others go on"
        );
        Assert.Empty(stored[0].Values().Concat(stored[2].Values()));
        Assert.False(before.IsCompleted);

        Volatile.Write(ref silent, -1);
        await before;
        DeliveryReport[] reports = await Task.WhenAll(after);
        Assert.Equal([0, 1, 2, 3], reports.Select(static report => report.Partition).Distinct().Order());
        int[] inOrder =
        [
            .. stored
                .SelectMany(of => of.Values())
                .Where(value => value != "known")
                .Select(value => int.Parse(value, CultureInfo.InvariantCulture)),
        ];
        Assert.All(inOrder.GroupBy(number => number % Keys), key => Assert.Equal(key.Order(), key));
    }

    /// <summary>The first batch is rejected between the two splits, and the other batches are rejected after the second.</summary>
    [Fact]
    public async Task Z4_keys_keep_their_order_when_partitions_are_added_twice_while_batches_are_pending()
    {
        await using ClientFixture fixture = await ClientFixture.StartAsync(systemTime: true);
        fixture.Server.AddTopic("t", partitions: 1);
        using SemaphoreSlim permits = new(0);
        int arrived = 0;
        fixture.Server.BeforePublish = () =>
        {
            Interlocked.Increment(ref arrived);
            return permits.WaitAsync();
        };
        fixture.Server.OnPublish = (_, request) =>
            request.KnownPartitions < 4 ? PublishPlan.Refuse(ErrorCode.PreconditionFailed) : PublishPlan.Store;
        GoQueueProducer producer = fixture.Producer(new ProducerOptions { BatchMessages = Keys, MaxBatchBytes = 1024 });
        Task sent = producer.SendBatchAsync("t", [.. Enumerable.Range(0, Messages).Select(Message)]);

        await SplitAsync(requests: 1, partitions: 2);
        permits.Release();
        ScriptedPartition[] stored = await SplitAsync(requests: 2, partitions: 4);
        permits.Release(Messages);
        await sent;

        int[] inOrder = [.. stored.SelectMany(of => of.Values()).Select(value => int.Parse(value, CultureInfo.InvariantCulture))];
        Assert.Equal(Enumerable.Range(0, Messages), inOrder.Order());
        Assert.All(inOrder.GroupBy(number => number % Keys), key => Assert.Equal(key.Order(), key));

        async Task<ScriptedPartition[]> SplitAsync(int requests, int partitions)
        {
            await Testing.Eventually.TrueAsync(() => Volatile.Read(ref arrived) == requests, "a batch is in flight");
            ScriptedPartition[] all = fixture.Server.SplitTopic("t");
            await Testing.Eventually.TrueAsync(
                () => producer.Context.Catalog.Find("t")?.Partitions.Length == partitions,
                "the client knows the new partitions"
            );
            return all;
        }
    }

    [Fact]
    public async Task An_abort_fails_the_messages_that_await_rerouting()
    {
        await using ClientFixture fixture = await ClientFixture.StartAsync(systemTime: true);
        fixture.Server.AddTopic("t", partitions: 1);
        fixture.Server.OnPublish = (_, request) =>
            request.KnownPartitions < 2 ? PublishPlan.Refuse(ErrorCode.PreconditionFailed) : PublishPlan.Store;
        await using GoQueueTransaction aborted = await fixture.Client.Transactions.BeginAsync("program");
        Task publishing = aborted.PublishAsync("t", [.. Enumerable.Range(0, Keys).Select(Message)]);
        await Testing.Eventually.TrueAsync(() => fixture.Server.Publishes >= 1, "a batch is rejected"); // the first message can go alone
        int calls = fixture.Server.Calls.Count;
        await Testing.Eventually.TrueAsync(() => fixture.Server.Calls.Count > calls + 2, "the client looks for the new partitions");

        await aborted.AbortAsync();
        ScriptedPartition[] stored = fixture.Server.SplitTopic("t");
        await using GoQueueTransaction next = await fixture.Client.Transactions.BeginAsync("program");
        await next.PublishAsync("t", Message(Keys));
        await next.CommitAsync();

        Assert.Equal([$"{Keys}"], stored.SelectMany(static partition => partition.Values()));
        await Assert.ThrowsAsync<GoQueueException>(() => publishing);
    }

    private static ProducerMessage Message(int number) => ProducerMessage.OfText($"k{number % Keys}", $"{number}");
}
