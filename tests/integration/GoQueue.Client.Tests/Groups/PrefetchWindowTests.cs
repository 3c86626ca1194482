using GoQueue.Client.Groups;
using GoQueue.Core.Records;
using GoQueue.Testing;

namespace GoQueue.Client.Tests.Groups;

/// <summary>How many messages are taken ahead: many by a quick reader, one by a slow one.</summary>
public sealed class PrefetchWindowTests
{
    private readonly TestClock time = new();
    private readonly ClientClock clock;
    private readonly PrefetchWindow window;

    public PrefetchWindowTests()
    {
        clock = new ClientClock(time);
        window = new PrefetchWindow(100, 10_000, clock);
    }

    [Fact]
    public async Task It_grows_while_the_reader_waits_though_there_is_more_and_not_when_there_is_nothing()
    {
        List<int> asked = [];
        for (int i = 0; i < 9; i++)
        {
            asked.Add(await PollAndReadAsync(isFull: true, TimeSpan.Zero));
        }

        await PollAndReadAsync(isFull: false, TimeSpan.Zero);
        asked.Add(await PollAndReadAsync(isFull: false, TimeSpan.Zero));

        Assert.Equal([1, 2, 4, 8, 16, 32, 64, 100, 100, 100], asked);
    }

    [Fact]
    public async Task It_shrinks_when_messages_have_to_wait_for_the_reader()
    {
        for (int i = 0; i < 5; i++)
        {
            await PollAndReadAsync(isFull: true, TimeSpan.Zero);
        }

        List<int> asked = [];
        for (int i = 0; i < 6; i++)
        {
            asked.Add(await PollAndReadAsync(isFull: false, TimeSpan.FromSeconds(2)));
        }

        Assert.Equal([32, 16, 8, 4, 2, 1], asked);
    }

    [Fact]
    public async Task Bytes_bound_it_until_the_messages_are_begun()
    {
        GroupMessage large = Message(9_000);
        await window.WaitAsync();
        window.Received(large);
        window.Took(large);

        ValueTask<(int Messages, int Bytes)> room = window.WaitAsync();
        Assert.False(room.IsCompleted);
        window.Began(large);

        Assert.Equal((1, 10_000), await room);
    }

    [Fact]
    public async Task A_broker_that_gives_less_is_asked_again_when_half_of_it_is_done()
    {
        for (int i = 0; i < 8; i++)
        {
            await PollAndReadAsync(isFull: true, TimeSpan.Zero);
        }

        Assert.Equal(100, (await window.WaitAsync()).Messages);
        GroupMessage[] given = [.. Enumerable.Range(0, 10).Select(_ => Message(1))];
        window.Received(given.Length, 100);
        Array.ForEach(given, window.Received);
        ValueTask<(int Messages, int Bytes)> next = window.WaitAsync();
        Array.ForEach(given[..4], window.Took);
        Assert.False(next.IsCompleted);
        window.Took(given[4]);

        Assert.Equal(95, (await next).Messages);
    }

    /// <summary>Answers how many were asked for; all of them come, and are read after this time.</summary>
    private async Task<int> PollAndReadAsync(bool isFull, TimeSpan after)
    {
        (int messages, _) = await window.WaitAsync();
        GroupMessage[] all = [.. Enumerable.Range(0, messages).Select(_ => Message(1))];
        window.Received(messages, isFull ? messages : messages + 1);
        foreach (GroupMessage message in all)
        {
            window.Received(message);
        }

        time.Advance(after);
        foreach (GroupMessage message in all)
        {
            window.Took(message);
            window.Began(message);
        }

        window.RanDry();
        return messages;
    }

    private GroupMessage Message(int bytes)
    {
        HeldPartition partition = new(new PartitionName("t", 0));
        LeaseRun run = new(new LeaseBook(), partition, null!, "", new Contracts.V1.Lease { Count = 1 }, clock.Ticks, LeaseRun.Never);
        using RecordBatchBuilder builder = new();
        builder.Reset();
        Assert.True(builder.TryAppend(new Core.UnixMillis(0), [], true, new byte[bytes], false, [], 1 << 20));
        using Core.SharedBuffer batch = builder.Build();
        using RecordBatchReader reader = RecordBatchReader.Open(batch.Span, RecordReadLimits.Default, out _);
        foreach (Core.Records.Record record in reader)
        {
            return new GroupMessage(run, new MessageView(record, PriorityLane.Normal, 0));
        }

        throw new InvalidOperationException("the batch is empty");
    }
}
