using System.Net.Sockets;

namespace GoQueue.Platform;

/// <summary>Network features that only some systems have.</summary>
public static class Networking
{
    private const int TcpLevel = 6; // IPPROTO_TCP
    private const int QuickAck = 12; // TCP_QUICKACK

    /// <summary>Sends a delayed TCP acknowledgement immediately. Does nothing on systems other than Linux.</summary>
    public static void AcknowledgeReceived(Socket socket)
    {
        if (OperatingSystem.IsLinux())
        {
            socket.SetRawSocketOption(TcpLevel, QuickAck, [1, 0, 0, 0]);
        }
    }
}
