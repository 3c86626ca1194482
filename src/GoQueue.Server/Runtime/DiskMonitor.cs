using System.Buffers.Binary;
using System.Collections.Concurrent;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata;
using GoQueue.Metadata.Brokers;
using GoQueue.Server.Configuration;
using GoQueue.Storage.Directories;
using Microsoft.Extensions.Logging;

namespace GoQueue.Server.Runtime;

/// <summary>
/// Measures this node's disk, and exchanges reports of low and full disks with the other nodes. Health checks show the reports, and
/// leaders use them to reject messages that their followers cannot store.
/// </summary>
internal sealed partial class DiskMonitor : IDisposable
{
    /// <summary>A report has the level (u8) and the free bytes (i64).</summary>
    private const int ReportBytes = 1 + 8;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ReportLifetime = TimeSpan.FromSeconds(5);

    private readonly ServerOptions options;
    private readonly TimeProvider time;
    private readonly ILogger log;
    private readonly SemaphoreSlim changed = new(0);
    private readonly ConcurrentDictionary<NodeId, Report> reports = new();
    private ILogDirectory? directory;
    private long totalBytes;
    private volatile NodeList fullPeers = NodeList.Empty;

    public DiskMonitor(ServerOptions options, TimeProvider time, ILoggerFactory logging)
    {
        this.options = options;
        this.time = time;
        log = logging.CreateLogger("GoQueue.Server");
        Space = new DiskSpace(FreeBytes, () => ReserveBytes) { OnChange = () => changed.Release() };
    }

    public DiskSpace Space { get; }

    /// <summary>The configured reserve, but at most 5% of the disk.</summary>
    public long ReserveBytes => Math.Min(options.Broker.DiskReserveBytes, Volatile.Read(ref totalBytes) / 20);

    public NodeList FullPeers => fullPeers;

    /// <summary>Call before any file is opened, because recovery may need the space of the ballast file.</summary>
    public void Open(ILogDirectory data)
    {
        directory = data;
        Measure();
    }

    /// <summary>Describes every node whose disk is at the given level.</summary>
    public IEnumerable<string> Problems(DiskLevel level) =>
        reports
            .Where(entry => entry.Value.Level == level)
            .OrderBy(static entry => entry.Key)
            .Select(static entry => Describe(entry.Key, entry.Value));

    /// <summary>Describes this node's disk if it is at the given level.</summary>
    public IEnumerable<string> LocalProblems(DiskLevel level) =>
        reports.TryGetValue(options.NodeId, out Report? own) && own.Level == level ? [Describe(options.NodeId, own)] : [];

    /// <summary>Runs until cancelled.</summary>
    public async Task RunAsync(IPeerTransport peers, IMetadataLog metadata, CancellationToken stopping)
    {
        peers.OnMessage(PeerMessageKind.DiskStatus, Receive);
        Report sent = new(DiskLevel.Normal, 0, 0);
        while (!stopping.IsCancellationRequested)
        {
            Report own = Measure();
            if (own.Level != sent.Level)
            {
                LogLevelChange(
                    log,
                    own.Level == DiskLevel.Normal ? LogLevel.Information : LogLevel.Warning,
                    own.Level,
                    own.FreeBytes >> 20
                );
            }

            if (own.Level != sent.Level || (own.Level != DiskLevel.Normal && time.GetElapsedTime(sent.At) >= Interval))
            {
                sent = own;
                Send(peers, metadata.Image, own);
            }

            UpdatePeers();
            await ((Task)changed.WaitAsync(Interval, stopping)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    public void Dispose() => changed.Dispose();

    private static string Describe(NodeId node, Report report) =>
        $"the disk of node {node} is "
        + (report.Level == DiskLevel.Full ? "full, so the node rejects publishes" : "low on space")
        + $" ({report.FreeBytes >> 20} MiB free): delete messages, shorten the retention or enlarge the disk";

    private long FreeBytes()
    {
        try
        {
            return directory?.AvailableBytes ?? long.MaxValue;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return Volatile.Read(ref totalBytes); // Let writes proceed; they report a failed disk precisely.
        }
    }

    private Report Measure()
    {
        try
        {
            if (directory is PhysicalLogDirectory physical) // Other directories have no size, and therefore no reserve.
            {
                Volatile.Write(ref totalBytes, new DriveInfo(physical.Path).TotalSize);
                BallastFile.Adjust(physical, FreeBytes(), ReserveBytes);
            }
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            LogCheckFailed(log, failure.Message);
        }

        Space.Refresh();
        long free = FreeBytes();
        DiskLevel level =
            Space.IsFull ? DiskLevel.Full
            : free < Math.Min(totalBytes / 10, 20 * ReserveBytes) ? DiskLevel.Low
            : DiskLevel.Normal;
        return reports[options.NodeId] = new Report(level, free, time.GetTimestamp());
    }

    private static void Send(IPeerTransport peers, MetadataImage image, Report own)
    {
        Span<byte> bytes = stackalloc byte[ReportBytes];
        bytes[0] = (byte)own.Level;
        BinaryPrimitives.WriteInt64BigEndian(bytes[1..], own.FreeBytes);
        foreach (BrokerImage broker in image.Brokers)
        {
            if (broker.Node != peers.Self && peers.LevelOf(broker.Node) >= FeatureLevel.NodeStatistics)
            {
                peers.TrySend(broker.Node, PeerMessageKind.DiskStatus, PeerChannel.Control, SharedBuffer.CopyOf(bytes));
            }
        }
    }

    private void Receive(PeerMessage message)
    {
        if (message.Payload.Span is { Length: >= ReportBytes } bytes)
        {
            reports[message.From] = new Report((DiskLevel)bytes[0], BinaryPrimitives.ReadInt64BigEndian(bytes[1..]), time.GetTimestamp());
            changed.Release();
        }
    }

    private void UpdatePeers()
    {
        foreach (KeyValuePair<NodeId, Report> expired in reports.Where(entry => time.GetElapsedTime(entry.Value.At) > ReportLifetime))
        {
            reports.TryRemove(expired);
        }

        fullPeers = NodeList.From(
            reports.Where(entry => entry.Value.Level == DiskLevel.Full && entry.Key != options.NodeId).Select(static entry => entry.Key)
        );
    }

    [LoggerMessage(EventId = 1800, Message = "Disk space of the data directory: {State}, {FreeMebibytes} MiB free")]
    private static partial void LogLevelChange(ILogger logger, LogLevel level, DiskLevel state, long freeMebibytes);

    [LoggerMessage(1801, LogLevel.Debug, "The disk space check failed and will be retried: {Reason}")]
    private static partial void LogCheckFailed(ILogger logger, string reason);

    private sealed record Report(DiskLevel Level, long FreeBytes, long At);
}
