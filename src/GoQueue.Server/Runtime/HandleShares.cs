using System.Globalization;

namespace GoQueue.Server.Runtime;

/// <summary>
/// How the handles that the system grants this process (<c>ulimit -n</c>) are divided, so that neither many connections nor many partitions take the last one: with none left the process
/// could open no log to write, and not even end in order. The runtime has raised the soft limit to the hard one by then.
/// </summary>
/// <param name="Limit">Of the process; as good as none where it is not known.</param>
/// <param name="Wanted">Connections that are configured.</param>
/// <param name="Connections">That may be open at one time, from clients.</param>
/// <param name="Files">Of the data directory that stay open while nobody uses them. Others are opened for each use.</param>
internal readonly record struct HandleShares(int Limit, int Wanted, int Connections, int Files)
{
    private const string LimitsPath = "/proc/self/limits";

    /// <summary>For the runtime, which keeps two for each of its 120 libraries, listeners, other nodes, and files that are open for a moment.</summary>
    private const int Reserve = 350;

    /// <summary>Of the reserve, what no burst of connections takes either.</summary>
    private const int LastReserve = 80;

    /// <summary>A file that is written past the cache has two.</summary>
    private const int HandlesPerFile = 2;

    /// <summary>Fewer connections than configured.</summary>
    public bool IsTight => Connections < Wanted;

    /// <summary>The highest handle that a connection may have, see <see cref="SparingTransport"/>.</summary>
    public int HighestOfConnection => Limit - Math.Min(LastReserve, Limit / 8);

    /// <summary>Told to callers for whom there is no place.</summary>
    public string WhyNoMoreConnections =>
        $"this node has {Connections} open connections, the most that "
            + $"{(IsTight ? $"its limit of {Limit} open files" : "http.max-connections")} allows; retry shortly, or use another node";

    public static HandleShares OfThisProcess(int wantedConnections) => Of(Read(File.Exists(LimitsPath) ? File.ReadAllText(LimitsPath) : string.Empty), wantedConnections);

    public static HandleShares Of(int limit, int wantedConnections)
    {
        int left = Math.Max(limit - Reserve, limit / 4);
        int connections = Math.Min(wantedConnections, left / 3 * 2);
        return new HandleShares(limit, wantedConnections, connections, (left - connections) / HandlesPerFile);
    }

    /// <summary>The soft limit in the words of the kernel: <c>Max open files  1024  524288  files</c>.</summary>
    internal static int Read(string limits)
    {
        string? line = limits.Split('\n').FirstOrDefault(static line => line.StartsWith("Max open files", StringComparison.Ordinal));
        string? soft = line?["Max open files".Length..].Split(' ', StringSplitOptions.RemoveEmptyEntries).FirstOrDefault();
        return int.TryParse(soft, NumberStyles.None, CultureInfo.InvariantCulture, out int limit) ? limit : int.MaxValue;
    }
}
