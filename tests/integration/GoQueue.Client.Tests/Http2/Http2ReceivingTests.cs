using GoQueue.Client.Transport.Http2;
using GoQueue.Core;
using GoQueue.Testing;
using static GoQueue.Client.Tests.Http2.Http2Peer;

namespace GoQueue.Client.Tests.Http2;

/// <summary>What a server, a proxy or a load balancer may send, and how the answers still come whole and in order.</summary>
public sealed class Http2ReceivingTests
{
    private static readonly byte[][] Answers =
    [
        [],
        [1],
        RandomBytes(3),
        RandomBytes(5000),
        RandomBytes(100),
        RandomBytes(70_000),
        [],
    ];

    public static TheoryData<int> Pieces => [1, 2, 5, 8, 9, 10, 64, 1000, 4096, 16_384, 100_000, int.MaxValue];

    [Theory]
    [MemberData(nameof(Pieces))]
    public async Task Answers_come_whole_in_pieces_of_any_size(int pieceBytes)
    {
        Http2Peer peer = new(pieceBytes);
        await AssertAnswersAsync(peer, Response(maxDataBytes: 20_000));
    }

    [Fact]
    public async Task Answers_come_whole_when_the_bytes_are_cut_at_any_one_place()
    {
        byte[] response = Response(maxDataBytes: 30_000, Answers[..5]);
        for (int cut = 1; cut < response.Length; cut += cut < 400 || cut > response.Length - 400 ? 1 : 37)
        {
            await AssertAnswersAsync(new Http2Peer { FirstPieceBytes = cut }, response, Answers[..5]);
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(7)]
    [InlineData(1 << 18)]
    public async Task Answers_come_whole_in_frames_of_any_size(int maxDataBytes)
    {
        await AssertAnswersAsync(new Http2Peer(), Response(maxDataBytes));
    }

    [Fact]
    public async Task Answers_come_whole_in_padded_frames_while_nothing_can_be_sent()
    {
        Http2Peer peer = new();
        using Http2Connection connection = await peer.ConnectAsync();
        Task<Http2ResponseStream> opening = peer.CallAsync();
        await peer.WaitForAsync(0, 1, "the request is out");
        peer.Send(Frame(1, 4, 1, GoodHeaders));
        await using Http2ResponseStream answers = await opening;
        byte[] answer = RandomBytes(30_000);
        byte[] body = Message(answer);
        peer.StopReading();
        peer.Send([.. body.SelectMany(part => Frame(0, 8, 1, 1, part, 0)), .. Frame(0, 0, 1, Message([7]))]);
        Assert.Equal(answer, await ReadAsync(answers));
        Assert.Equal([7], await ReadAsync(answers));

        peer.ReadAgain();
        await Eventually.TrueAsync(() => peer.WindowGivenTo(1) == 2 * body.Length, "the server gets the room of all padding back");
    }

    [Fact]
    public async Task No_room_is_given_behind_the_reset_of_a_call()
    {
        Http2Peer peer = new();
        using Http2Connection connection = await peer.ConnectAsync();
        Http2Call call = new MessageQueue(1).BeginOn(connection, [1])!;
        call.Cancel(new OperationCanceledException());
        call.GiveWindow(100);
        peer.Send(Frame(6, 0, 0, new byte[8]));
        await peer.WaitForAsync(6, 0, "the ping behind all of it is answered");
        Assert.Equal(3, peer.Frames.Last(frame => frame.Call == 1).Type);
    }

    [Fact]
    public async Task A_response_may_end_with_its_headers()
    {
        Http2Peer peer = new();
        using Http2Connection connection = await peer.ConnectAsync();
        Task<Http2ResponseStream> opening = peer.CallAsync();
        peer.Send(Frame(1, 5, 1, [.. GoodHeaders, .. Header("grpc-status", "9"), .. Header("goqueue-error", "NOT_LEADER")]));
        await using Http2ResponseStream answers = await opening;
        Assert.Equal("9", answers.Response.Headers.GetValues("grpc-status").Single());
        Assert.Null(await ReadAsync(answers));
    }

    [Fact]
    public async Task A_message_that_is_cut_off_is_a_failure_and_gives_its_room_back()
    {
        Http2Peer peer = new();
        using Http2Connection connection = await peer.ConnectAsync();
        Task<Http2ResponseStream> opening = peer.CallAsync();
        peer.Send([
            .. Frame(1, 4, 1, GoodHeaders),
            .. Frame(0, 0, 1, Message([1, 2, 3])),
            .. Frame(0, 0, 1, Message(new byte[1000])[..500]),
        ]);
        await using Http2ResponseStream answers = await opening;
        int room = 0;
        using (SharedBuffer? whole = await answers.ReadAsync(Admit, Dismiss, CancellationToken.None))
        {
            Assert.Equal([1, 2, 3], whole!.Span.ToArray());
        }

        ValueTask<SharedBuffer?> cut = answers.ReadAsync(Admit, Dismiss, CancellationToken.None);
        peer.Send(Frame(3, 0, 1, Number(2)));
        IOException failure = await Assert.ThrowsAsync<IOException>(async () => await cut);
        Assert.Contains("Internal (2)", failure.Message, StringComparison.Ordinal);
        Assert.Equal(3, room);

        ValueTask Admit(int bytes, CancellationToken cancellationToken)
        {
            room += bytes;
            return default;
        }

        void Dismiss(int bytes) => room -= bytes;
    }

    [Fact]
    public async Task A_server_that_goes_away_ends_the_calls_it_has_seen_in_order_and_takes_no_more()
    {
        Http2Peer peer = new();
        using Http2Connection connection = await peer.ConnectAsync();
        Task<Http2ResponseStream> seen = peer.CallAsync();
        Task<Http2ResponseStream> unseen = peer.CallAsync();
        peer.Send([.. Frame(1, 4, 1, GoodHeaders), .. Frame(0, 0, 1, Message([1])[..3]), .. Frame(7, 0, 0, [.. Number(1), .. Number(0)])]);
        await Assert.ThrowsAnyAsync<IOException>(() => unseen);
        Assert.Null(new MessageQueue(1).BeginOn(connection, [1]));
        peer.Send([.. Frame(0, 0, 1, Message([1])[3..]), .. Frame(1, 5, 1, GoodTrailers)]);
        await using Http2ResponseStream answers = await seen;
        Assert.Equal([1], await ReadAsync(answers));
        Assert.Null(await ReadAsync(answers));
    }

    [Fact]
    public async Task What_the_reader_does_not_admit_stays_at_the_server()
    {
        const int window = Http2Connection.CallWindowBytes;
        Http2Peer peer = new();
        using Http2Connection connection = await peer.ConnectAsync();
        Task<Http2ResponseStream> opening = peer.CallAsync();
        byte[] large = RandomBytes(3 * window);
        byte[] body = Message(large);
        peer.Send(Frame(1, 4, 1, GoodHeaders));
        int sent = Pour(body, 0, window);
        await using Http2ResponseStream answers = await opening;
        TaskCompletionSource admitted = new();
        ValueTask<SharedBuffer?> reading = answers.ReadAsync((_, _) => new ValueTask(admitted.Task), _ => { }, CancellationToken.None);
        peer.Send(Frame(6, 0, 0, new byte[8]));
        await peer.WaitForAsync(6, 0, "the ping behind all of it is answered");
        Assert.Equal(0, peer.WindowGivenTo(1));

        admitted.SetResult();
        while (sent < body.Length)
        {
            await Eventually.TrueAsync(() => window + peer.WindowGivenTo(1) > sent, "the server may go on");
            sent = Pour(body, sent, window + peer.WindowGivenTo(1));
        }

        using SharedBuffer? message = await reading;
        Assert.True(message!.Span.SequenceEqual(large));

        int Pour(byte[] from, int start, int end)
        {
            for (end = Math.Min(end, from.Length); start < end; start += Math.Min(200_000, end - start))
            {
                peer.Send(Frame(0, 0, 1, from[start..(start + Math.Min(200_000, end - start))]));
            }

            return end;
        }
    }

    [Fact]
    public async Task Padding_does_not_use_up_the_room_of_a_call()
    {
        Http2Peer peer = new();
        using Http2Connection connection = await peer.ConnectAsync();
        Task<Http2ResponseStream> opening = peer.CallAsync();
        peer.Send([.. Frame(1, 4, 1, GoodHeaders), .. Frame(0, 8, 1, [100, .. Message([1]), .. new byte[100]])]);
        await using Http2ResponseStream answers = await opening;
        Assert.Equal([1], await ReadAsync(answers));
        await peer.WaitForAsync(8, 1, "the server gets its room back");
        Assert.Equal(Number(101), peer.Frames.Single(frame => frame is { Type: 8, Call: 1 }).Payload);
    }

    [Fact]
    public async Task A_call_that_was_given_up_does_not_disturb_the_others()
    {
        Http2Peer peer = new();
        using Http2Connection connection = await peer.ConnectAsync();
        using CancellationTokenSource enough = new();
        Task<Http2ResponseStream> first = peer.CallAsync(enough.Token);
        Task<Http2ResponseStream> second = peer.CallAsync();
        peer.Send([.. Frame(1, 4, 1, GoodHeaders), .. Frame(1, 4, 3, GoodHeaders), .. Frame(0, 0, 1, Message(new byte[50_000])[..20_000])]);
        await using Http2ResponseStream given = await first;
        ValueTask<SharedBuffer?> reading = given.ReadAsync((_, _) => default, _ => { }, enough.Token);
        await enough.CancelAsync();
        await Assert.ThrowsAsync<IOException>(async () => await reading);
        await peer.WaitForAsync(3, 1, "the server is told");
        peer.Send([
            .. Frame(0, 0, 1, new byte[30_000]),
            .. Frame(1, 5, 1, GoodTrailers),
            .. Frame(0, 0, 3, Message([7])),
            .. Frame(1, 5, 3, GoodTrailers),
        ]);
        await using Http2ResponseStream answers = await second;
        Assert.Equal([7], await ReadAsync(answers));
        Assert.Null(await ReadAsync(answers));
    }

    [Theory]
    [InlineData("a frame beyond its size", "040001 00 00 00000001")]
    [InlineData("headers beyond their size", "010001 01 04 00000001")]
    [InlineData("data of a call that was not begun", "000000 00 00 00000005")]
    [InlineData("data of no call", "000000 00 00 00000000")]
    [InlineData("padding beyond the frame", "000001 00 08 00000001 05")]
    [InlineData("no length of the padding", "000000 00 08 00000001")]
    [InlineData("a push", "000004 05 04 00000001 00000002")]
    [InlineData("a continuation of nothing", "000000 09 04 00000001")]
    [InlineData("something within headers", "000000 01 00 00000001 000008 06 00 00000000 0000000000000000")]
    [InlineData("a short ping", "000001 06 00 00000000 00")]
    [InlineData("a window that grows by nothing", "000004 08 00 00000000 00000000")]
    [InlineData("a window beyond its limit", "000004 08 00 00000000 7fffffff")]
    [InlineData("a setting outside of its limits", "000006 04 00 00000000 0005 00000001")]
    [InlineData("settings of no length", "000005 04 00 00000000 0005000000")]
    [InlineData("headers without a status", "000000 01 04 00000001")]
    [InlineData("a header of before", "000001 01 04 00000001 be")]
    public async Task What_breaks_the_rules_ends_the_connection(string what, string frames)
    {
        Http2Peer peer = new();
        using Http2Connection connection = await peer.ConnectAsync();
        Task<Http2ResponseStream> opening = peer.CallAsync();
        peer.Send(Convert.FromHexString(frames.Replace(" ", "", StringComparison.Ordinal)));
        IOException failure = await Assert.ThrowsAnyAsync<IOException>(() => opening);
        Assert.True(failure is Http2Violation, $"{what}: {failure}");
        Assert.Contains(peer.Frames, frame => frame.Type == 7);
    }

    [Fact]
    public async Task Headers_without_end_are_not_collected()
    {
        Http2Peer peer = new();
        using Http2Connection connection = await peer.ConnectAsync();
        Task<Http2ResponseStream> opening = peer.CallAsync();
        peer.Send(Frame(1, 0, 1, GoodHeaders));
        for (int i = 0; i < 5; i++)
        {
            peer.Send(Frame(9, 0, 1, new byte[16_000]));
        }

        Assert.Contains("headers", (await Assert.ThrowsAsync<Http2Violation>(() => opening)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_server_that_asks_on_and_on_and_reads_nothing_is_left()
    {
        Http2Peer peer = new();
        using Http2Connection connection = await peer.ConnectAsync();
        peer.StopReading();
        peer.Send([.. Enumerable.Repeat(Frame(6, 0, 0, new byte[8]), 40_000).SelectMany(ping => ping)]);
        await Eventually.TrueAsync(() => peer.IsClosed, "the client ends the connection");
    }

    private static async Task AssertAnswersAsync(Http2Peer peer, byte[] response, byte[][]? expected = null)
    {
        using Http2Connection connection = await peer.ConnectAsync();
        Task<Http2ResponseStream> opening = peer.CallAsync();
        peer.Send(response);
        await using Http2ResponseStream answers = await opening;
        foreach (byte[] answer in expected ?? Answers)
        {
            Assert.Equal(answer, await ReadAsync(answers));
        }

        Assert.Null(await ReadAsync(answers));
        Assert.Equal("0", answers.Response.TrailingHeaders.GetValues("grpc-status").Single());
        Assert.Equal("v", answers.Response.Headers.GetValues("x-padded").Single());
    }

    /// <summary>
    /// One with everything that may stand in and between: early hints, padding, parts of headers, pings, frames of unknown type.
    /// </summary>
    private static byte[] Response(int maxDataBytes, byte[][]? answers = null)
    {
        byte[] headers = [.. GoodHeaders, .. Header("x-padded", "v")];
        MemoryStream response = new();
        response.Write(Frame(1, 4, 1, Header(":status", "103")));
        response.Write(Frame(1, 0x28, 1, [3, .. new byte[5], .. headers[..7], .. new byte[3]]));
        response.Write(Frame(9, 0, 1));
        response.Write(Frame(9, 4, 1, headers[7..]));
        byte[] body = [.. (answers ?? Answers).SelectMany(Message)];
        int count = 0;
        for (int at = 0; at < body.Length; at += maxDataBytes, count++)
        {
            byte[] part = body[at..Math.Min(body.Length, at + maxDataBytes)];
            int padding = part.Length % 256;
            response.Write(count % 3 == 0 ? Frame(0, 8, 1, [(byte)padding, .. part, .. new byte[padding]]) : Frame(0, 0, 1, part));
            if (count % 5 == 0 && count < 5000) // more pings at once may count as a flood
            {
                response.Write([
                    .. Frame(6, 0, 0, new byte[8]),
                    .. Frame(0xbe, 0xff, 1, [1, 2, 3]),
                    .. Frame(0, 0, 1),
                    .. Frame(4, 0, 0, Setting(3, 10)),
                    .. Frame(2, 0, 1, new byte[5]),
                ]);
            }
        }

        response.Write(Frame(1, 5, 1, GoodTrailers));
        return response.ToArray();
    }

    private static async Task<byte[]?> ReadAsync(Http2ResponseStream answers)
    {
        using SharedBuffer? message = await answers.ReadAsync((_, _) => default, _ => { }, CancellationToken.None);
        return message?.Span.ToArray();
    }

    private static byte[] RandomBytes(int count)
    {
        byte[] bytes = new byte[count];
        new Random(count).NextBytes(bytes);
        return bytes;
    }
}
