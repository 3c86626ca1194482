using GoQueue.Client.Transport.Http2;
using GoQueue.Testing;
using static GoQueue.Client.Tests.Http2.Http2Peer;

namespace GoQueue.Client.Tests.Http2;

/// <summary>
/// What the client sends: no more than the server has room for, in frames that it takes, and a question now and then whether it is still
/// there.
/// </summary>
public sealed class Http2SendingTests
{
    [Fact]
    public async Task Data_waits_for_room_of_the_call_and_of_the_connection()
    {
        Http2Peer peer = new();
        using Http2Connection connection = await peer.ConnectAsync(null, [.. Setting(4, 50_000), .. Setting(5, 20_000)]);
        Http2Call call = Begin(connection);
        byte[] data = new byte[200_000];
        new Random(1).NextBytes(data);
        Task sending = call.SendAsync(data, isLast: true).AsTask();
        await Eventually.TrueAsync(() => Sent().Length == 50_000, "the room of the call is used");
        Assert.Equal([20_000, 20_000, 10_000], peer.Frames.Where(frame => frame.Type == 0).Select(frame => frame.Payload.Length));

        peer.Send(Frame(8, 0, 1, Number(100_000)));
        await Eventually.TrueAsync(() => Sent().Length == 65_535, "the room of the connection is used");
        peer.Send(Frame(4, 0, 0, Setting(4, 10_000))); // 40,000 less than before, for calls under way too
        peer.Send(Frame(8, 0, 0, Number(1_000_000)));
        await Eventually.TrueAsync(() => Sent().Length == 110_000, "what is left to the call is used");
        Assert.False(sending.IsCompleted);
        peer.Send(Frame(8, 0, 1, Number(90_000)));
        await sending;
        Assert.Equal(data, Sent());
        Assert.Equal(1, peer.Frames.Last(frame => frame.Type == 0).Flags);

        byte[] Sent() => [.. peer.Frames.Where(frame => frame.Type == 0).SelectMany(frame => frame.Payload)];
    }

    [Fact]
    public async Task Whoever_waits_for_room_hears_that_the_call_is_over()
    {
        Http2Peer peer = new();
        using Http2Connection connection = await peer.ConnectAsync(null, Setting(4, 0));
        Http2Call call = Begin(connection);
        Task sending = call.SendAsync(new byte[10], isLast: false).AsTask();
        peer.Send(Frame(1, 5, 1, [.. GoodHeaders, .. Header("grpc-status", "8")]));
        await Assert.ThrowsAsync<IOException>(() => sending);
    }

    [Fact]
    public async Task No_more_calls_are_begun_than_the_server_takes()
    {
        Http2Peer peer = new();
        using Http2Connection connection = await peer.ConnectAsync(null, Setting(3, 2));
        Http2Call first = Begin(connection);
        Begin(connection);
        Assert.Null(new MessageQueue(1).BeginOn(connection, [1]));
        peer.Send(Frame(1, 5, 1, GoodHeaders));
        await first.Opened;
        await Eventually.TrueAsync(() => new MessageQueue(1).BeginOn(connection, [1]) is not null, "there is room for another");
    }

    [Fact]
    public async Task Long_headers_go_in_parts()
    {
        Http2Peer peer = new();
        using Http2Connection connection = await peer.ConnectAsync();
        byte[] head = RequestHead.Write(new Uri("http://h:1"), "/s/m", new string('x', 40_000));
        Assert.NotNull(new MessageQueue(1).BeginOn(connection, head));
        connection.Flush();
        await Eventually.TrueAsync(() => peer.Frames.Any(frame => frame is { Type: 9, Flags: 4 }), "the last part is there");
        Assert.Equal(head, peer.Frames.Where(frame => frame.Type is 1 or 9).SelectMany(frame => frame.Payload));
        Assert.All(peer.Frames, frame => Assert.True(frame.Payload.Length <= 16_384));
    }

    [Fact]
    public async Task A_silent_server_is_asked_and_given_up_when_it_does_not_answer()
    {
        TestClock time = new();
        Http2Peer peer = new();
        using Http2Connection connection = await peer.ConnectAsync(time);
        Http2Call call = Begin(connection);
        time.Advance(TimeSpan.FromSeconds(15));
        Assert.DoesNotContain(peer.Frames, frame => frame.Type == 6);
        time.Advance(TimeSpan.FromSeconds(5));
        await peer.WaitForAsync(6, 0, "it is asked");

        peer.Send(Frame(6, 1, 0, new byte[8]));
        peer.Send(Frame(6, 0, 0, [1, 2, 3, 4, 5, 6, 7, 8]));
        await Eventually.TrueAsync(
            () => peer.Frames.Any(frame => frame is { Type: 6, Flags: 1 } && frame.Payload[7] == 8),
            "the server's own question is answered"
        );
        time.Advance(TimeSpan.FromSeconds(15));
        Assert.Null(connection.Failure);
        time.Advance(TimeSpan.FromSeconds(5));
        await Eventually.TrueAsync(() => peer.Frames.Count(frame => frame is { Type: 6, Flags: 0 }) > 1, "the second ping is written");
        Assert.Equal(2, peer.Frames.Count(frame => frame is { Type: 6, Flags: 0 }));
        time.Advance(TimeSpan.FromSeconds(10));
        Assert.Contains("ping", (await Assert.ThrowsAsync<IOException>(() => call.Opened)).Message, StringComparison.Ordinal);
        Assert.True(peer.IsClosed);
    }

    [Fact]
    public async Task A_connection_that_nobody_uses_is_closed_in_the_end()
    {
        TestClock time = new();
        Http2Peer peer = new();
        using Http2Connection connection = await peer.ConnectAsync(time);
        time.Advance(TimeSpan.FromMinutes(4));
        Assert.False(peer.IsClosed);
        time.Advance(TimeSpan.FromMinutes(1) + TimeSpan.FromSeconds(5));
        Assert.True(peer.IsClosed);
    }

    private static Http2Call Begin(Http2Connection connection) =>
        new MessageQueue(1 << 20).BeginOn(connection, [0x83]) ?? throw new InvalidOperationException("the connection takes no call");
}
