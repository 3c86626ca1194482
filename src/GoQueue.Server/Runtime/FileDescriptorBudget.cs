using System.Globalization;
using GoQueue.Platform;

namespace GoQueue.Server.Runtime;

/// <summary>
/// Divides the process's file descriptor limit (<c>ulimit -n</c>) so that neither connections nor partitions can exhaust it. Without a free
/// descriptor, the process could not open a log or shut down cleanly. The runtime has already raised the soft limit to the hard limit.
/// </summary>
/// <param name="Limit">The process limit; effectively unlimited if unknown.</param>
/// <param name="Wanted">The configured connection limit.</param>
/// <param name="Connections">The effective limit on client connections.</param>
/// <param name="Files">The number of data files that may stay open while idle. Other files are opened on each use.</param>
internal readonly record struct FileDescriptorBudget(int Limit, int Wanted, int Connections, int Files)
{
    /// <summary>
    /// Descriptors reserved for the runtime (two for each of its 120 libraries), listeners, peers and briefly opened files.
    /// </summary>
    private const int Reserve = 350;

    /// <summary>The part of the reserve that even a burst of connections cannot use.</summary>
    private const int LastReserve = 80;

    /// <summary>A file written with direct I/O uses two descriptors.</summary>
    private const int HandlesPerFile = 2;

    /// <summary>Whether the descriptor limit allows fewer connections than configured.</summary>
    public bool IsTight => Connections < Wanted;

    /// <summary>The highest descriptor number that a connection may have; see <see cref="DescriptorReservingTransport"/>.</summary>
    public int HighestOfConnection => Limit - Math.Min(LastReserve, Limit / 8);

    /// <summary>The error message for clients rejected at the connection limit.</summary>
    public string ConnectionLimitMessage =>
        $"this node has {Connections} open connections, the most that "
        + $"{(IsTight ? $"its limit of {Limit} open files" : "http.max-connections")} allows; retry shortly, or use another node";

    /// <summary>The error message for clients whose connection exceeds <see cref="HighestOfConnection"/>.</summary>
    public string ReserveMessage => $"this node is close to its limit of {Limit} open files; retry shortly, or use another node";

    public static FileDescriptorBudget OfThisProcess(int wantedConnections) =>
        Of(Read(ProcFiles.ReadOpenFileLimits() ?? string.Empty), wantedConnections);

    public static FileDescriptorBudget Of(int limit, int wantedConnections)
    {
        int left = Math.Max(limit - Reserve, limit / 4);
        int connections = Math.Min(wantedConnections, left / 3 * 2);
        return new FileDescriptorBudget(limit, wantedConnections, connections, (left - connections) / HandlesPerFile);
    }

    /// <summary>Parses the soft limit from the kernel's line <c>Max open files  1024  524288  files</c>.</summary>
    internal static int Read(string limits)
    {
        string? line = limits.Split('\n').FirstOrDefault(static line => line.StartsWith("Max open files", StringComparison.Ordinal));
        string? soft = line?["Max open files".Length..].Split(' ', StringSplitOptions.RemoveEmptyEntries).FirstOrDefault();
        return int.TryParse(soft, NumberStyles.None, CultureInfo.InvariantCulture, out int limit) ? limit : int.MaxValue;
    }
}
