using System.ComponentModel;
using System.Text.Json;
using GoQueue.Server.Configuration;
using GoQueue.Server.Observability.Rates;
using GoQueue.Server.Protocols.Rest;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Node;

/// <summary><c>GET /v1/admin/rates</c>, and the same over gRPC: charts of the last hour.</summary>
internal sealed class RatesEndpoint(RateHistory history, ServerOptions options)
{
    public Task HandleAsync(HttpContext context)
    {
        context.Response.Headers.CacheControl = "no-store";
        return JsonReply.SendAsync(context, StatusCodes.Status200OK, Read(), static (json, in given) =>
            JsonSerializer.Serialize(json, given, NodeJson.Strict.RatesAnswer)
        );
    }

    public V1.GetRatesResponse ToWire()
    {
        RatesAnswer now = Read();
        V1.GetRatesResponse wire = new()
        {
            Node = now.Node,
            DiskFreeBytes = now.DiskFreeBytes,
            DiskBytes = now.DiskBytes,
            EndMs = now.EndMs,
            StepMs = now.StepMs,
        };
        foreach ((string name, IReadOnlyList<double> values) in now.Series)
        {
            wire.Series.Add(new V1.RateSeries { Name = name, Values = { values } });
        }

        return wire;
    }

    private RatesAnswer Read()
    {
        (long endedAt, IReadOnlyList<(string Name, double[] Values)> series) = history.Read();
        DriveInfo disk = new(Path.GetFullPath(options.DataDirectory));
        return new RatesAnswer
        {
            Node = options.NodeId.Value,
            DiskFreeBytes = disk.AvailableFreeSpace,
            DiskBytes = disk.TotalSize,
            EndMs = endedAt,
            StepMs = (long)RateHistory.Step.TotalMilliseconds,
            Series = series.ToDictionary(static one => one.Name, static one => (IReadOnlyList<double>)one.Values, StringComparer.Ordinal),
        };
    }
}

/// <summary>The response of GET /v1/admin/rates.</summary>
internal sealed record RatesAnswer
{
    [Description("The responding node. Each node counts only its own work; a publish is counted by the leader of its partition.")]
    public required string Node { get; init; }

    [Description("Free space on the disk that holds the node's data directory.")]
    public required long DiskFreeBytes { get; init; }

    public required long DiskBytes { get; init; }

    [Description("End of the latest interval, in milliseconds since 1970.")]
    public required long EndMs { get; init; }

    public required long StepMs { get; init; }

    [Description("Counts per interval, oldest first: messagesIn, messagesDelivered (to groups), bytesIn, bytesOut, refusals, deadLetters.")]
    public required IReadOnlyDictionary<string, IReadOnlyList<double>> Series { get; init; }
}
