using GoQueue.Client.Transport.Http2;
using GoQueue.Core;

namespace GoQueue.Fuzz.Targets;

/// <summary>Compressed headers from a server. What is read has no more texts than bytes came.</summary>
internal sealed class HeaderBlockTarget : IFuzzTarget
{
    public string Name => "http2-headers";

    public IEnumerable<byte[]> Seeds { get; } =
    [
        [],
        [0x88, 0x5f, 0x10, .. "application/grpc"u8],
        Convert.FromHexString("2088580161" + "0f1003616263" + "4088" + "25a849e95ba97d7f" + "89" + "25a849e95bb8e8b4bf"),
        RequestHead.Write(new Uri("http://localhost:9000"), "/goqueue.v1.GoQueue/Subscribe", "fuzz"),
    ];

    public void Run(ReadOnlySpan<byte> input)
    {
        try
        {
            List<(string Name, string Value)> headers = HeaderBlock.Read(input);
            Invariant.Check(headers.Count <= input.Length, "each header takes a byte at least");
        }
        catch (Http2Violation)
        {
            // malformed
        }
    }
}

/// <summary>
/// All that a server sends after its greeting, on a connection with a call that is being answered. The first byte says in which pieces it
/// comes; what is read out of it does not depend on them.
/// </summary>
internal sealed class Http2FramesTarget : IFuzzTarget
{
    public string Name => "http2-frames";

    public IEnumerable<byte[]> Seeds { get; } =
    [
        [0],
        [
            3,
            .. Frame(FrameType.Settings, FrameFlags.None, 0, [0, 4, 0, 0, 0xff, 0xff]),
            .. Frame(FrameType.Data, FrameFlags.None, 1, [0, 0, 0, 0, 3, 1, 2, 3]),
            .. Frame(FrameType.Data, FrameFlags.Padded, 1, [2, 0, 0, 0, 0, 1, 9, 0, 0]),
            .. Frame(FrameType.Ping, FrameFlags.None, 0, new byte[8]),
            .. Frame(FrameType.WindowUpdate, FrameFlags.None, 1, [0, 0, 1, 0]),
            .. Frame(FrameType.Data, FrameFlags.None, 1, [0, 0, 0, 0x10, 0, .. new byte[4000]]),
            .. Frame(FrameType.GoAway, FrameFlags.None, 0, [0, 0, 0, 1, 0, 0, 0, 0]),
            .. Frame(FrameType.Reset, FrameFlags.None, 1, [0, 0, 0, 8]),
        ],
    ];

    public void Run(ReadOnlySpan<byte> input)
    {
        byte[] sent = input.IsEmpty ? [] : input[1..].ToArray();
        string whole = Read(sent, int.MaxValue);
        string pieces = Read(sent, input.IsEmpty ? 1 : input[0] + 1);
        Invariant.Check(whole == pieces, "frames read the same however they are cut");
    }

    /// <summary>Everything that was read, as text.</summary>
    private static string Read(byte[] sent, int pieceBytes)
    {
        Recorder recorder = new();
        FrameReader reader = new(recorder);
        try
        {
            for (int at = 0; at < sent.Length; )
            {
                Memory<byte> room = reader.GetMemory();
                Invariant.Check(!room.IsEmpty, "there is always room for more");
                int count = Math.Min(Math.Min(pieceBytes, room.Length), sent.Length - at);
                sent.AsMemory(at, count).CopyTo(room);
                reader.Advance(count);
                at += count;
            }
        }
        catch (Http2Violation violation)
        {
            recorder.Add(violation.Message);
        }

        return recorder.ToString();
    }

    private static byte[] Frame(FrameType type, FrameFlags flags, int call, byte[] payload)
    {
        byte[] frame = new byte[FrameHeader.Size + payload.Length];
        new FrameHeader(payload.Length, type, flags, call).Write(frame);
        payload.CopyTo(frame, FrameHeader.Size);
        return frame;
    }

    /// <summary>Takes data in a room of its own and notes everything.</summary>
    private sealed class Recorder : IFrameHandler, IResponseBody
    {
        private readonly System.Text.StringBuilder seen = new();
        private readonly byte[] room = new byte[5000];

        public void Add(string what) => seen.Append(what).Append('|');

        public IResponseBody? BeginData(FrameHeader frame)
        {
            Add(frame.ToString());
            return frame.Call == 1 ? this : null;
        }

        public void EndData(FrameHeader frame, int padding) => Add($"end {padding}");

        public void Take(FrameHeader frame, ReadOnlySpan<byte> payload) => Add(frame + Convert.ToHexString(payload));

        public Memory<byte> GetMemory() => room;

        public void Advance(int count) => seen.Append(Convert.ToHexString(room, 0, count));

        public void End(Exception? failure) { }

        public override string ToString() => seen.ToString();
    }
}
