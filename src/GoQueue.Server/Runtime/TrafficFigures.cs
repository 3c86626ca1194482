using System.Buffers.Binary;
using System.Net.Sockets;

namespace GoQueue.Server.Runtime;

/// <summary>Bytes of a connection as the kernel counts them (TCP_INFO of Linux), so that counting costs nothing while nobody asks.</summary>
/// <param name="Received">From the client.</param>
/// <param name="Acknowledged">Sent to the client and received there.</param>
internal readonly record struct TrafficFigures(long Received, long Acknowledged)
{
    // linux/tcp.h, struct tcp_info: its fields keep their places for ever.
    private const int ProtocolTcp = 6;
    private const int TcpInfo = 11;
    private const int AcknowledgedAt = 120;
    private const int ReceivedAt = 128;

    public static TrafficFigures? Of(Socket socket)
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
                : new TrafficFigures(Native(info[ReceivedAt..]), Native(info[AcknowledgedAt..]));
        }
        catch (Exception closed) when (closed is SocketException or ObjectDisposedException)
        {
            return null;
        }
    }

    private static long Native(ReadOnlySpan<byte> field) => BitConverter.IsLittleEndian ? BinaryPrimitives.ReadInt64LittleEndian(field) : BinaryPrimitives.ReadInt64BigEndian(field);
}
