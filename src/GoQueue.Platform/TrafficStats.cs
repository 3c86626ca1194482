using System.Buffers.Binary;
using System.Net.Sockets;

namespace GoQueue.Platform;

/// <summary>A connection's byte counters, read on demand from the kernel (Linux TCP_INFO), so counting adds no overhead.</summary>
/// <param name="Received">Bytes received from the client.</param>
/// <param name="Acknowledged">Bytes sent to and acknowledged by the client.</param>
public readonly record struct TrafficStats(long Received, long Acknowledged)
{
    // From struct tcp_info in linux/tcp.h, whose field offsets are stable.
    private const int ProtocolTcp = 6;
    private const int TcpInfo = 11;
    private const int AcknowledgedAt = 120;
    private const int ReceivedAt = 128;

    public static TrafficStats? Of(Socket socket)
    {
        if (!OperatingSystem.IsLinux())
        {
            return null;
        }

        Span<byte> info = stackalloc byte[ReceivedAt + sizeof(long)];
        try
        {
            return socket.GetRawSocketOption(ProtocolTcp, TcpInfo, info) < info.Length
                ? null // a kernel older than 4.1
                : new TrafficStats(Native(info[ReceivedAt..]), Native(info[AcknowledgedAt..]));
        }
        catch (Exception closed) when (closed is SocketException or ObjectDisposedException)
        {
            return null;
        }
    }

    private static long Native(ReadOnlySpan<byte> field) =>
        BitConverter.IsLittleEndian ? BinaryPrimitives.ReadInt64LittleEndian(field) : BinaryPrimitives.ReadInt64BigEndian(field);
}
