using System.Net;
using System.Net.Sockets;

namespace GoQueue.Harness.Clusters;

/// <summary>
/// Allocates loopback ports that must be known before a process starts. They are below the ephemeral range, so the kernel does not assign
/// one before the start or while the process is down.
/// </summary>
internal static class LoopbackPorts
{
    private const int First = 10_000;
    private const int Last = 32_000;
    private const int Attempts = 1_000;

    private static readonly HashSet<int> Taken = [];
    private static readonly Lock Gate = new();

    /// <returns>Distinct free ports that this process has not allocated before.</returns>
    /// <exception cref="HarnessException">There are none.</exception>
    public static int[] Take(int count) => [.. Enumerable.Range(0, count).Select(static _ => Take())];

    /// <inheritdoc cref="Take(int)"/>
    public static int Take()
    {
        lock (Gate)
        {
            for (int attempt = 0; attempt < Attempts; attempt++)
            {
                int port = Random.Shared.Next(First, Last);
                if (!Taken.Contains(port) && CanListen(port))
                {
                    Taken.Add(port);
                    return port;
                }
            }
        }

        throw new HarnessException($"no free port between {First} and {Last}");
    }

    private static bool CanListen(int port)
    {
        try
        {
            using TcpListener listener = new(IPAddress.Loopback, port);
            listener.Start();
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
