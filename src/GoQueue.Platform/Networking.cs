using System.Net.Sockets;
using System.Security.Authentication;

namespace GoQueue.Platform;

/// <summary>Network features that only some systems have.</summary>
public static class Networking
{
    private const int TcpLevel = 6; // IPPROTO_TCP
    private const int QuickAck = 12; // TCP_QUICKACK

    /// <summary>The TLS versions that a listener offers. On macOS, .NET has no TLS 1.3 for servers.</summary>
    public static SslProtocols ServerTlsVersions =>
        OperatingSystem.IsMacOS() ? SslProtocols.Tls12 : SslProtocols.Tls12 | SslProtocols.Tls13;

    /// <summary>Sends a delayed TCP acknowledgement immediately. Does nothing on systems other than Linux.</summary>
    public static void AcknowledgeReceived(Socket socket)
    {
        if (OperatingSystem.IsLinux())
        {
            socket.SetRawSocketOption(TcpLevel, QuickAck, [1, 0, 0, 0]);
        }
    }
}
