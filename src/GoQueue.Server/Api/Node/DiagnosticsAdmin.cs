using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Text;
using GoQueue.Core;
using GoQueue.Server.Configuration;
using GoQueue.Server.Observability;
using GoQueue.Server.Observability.Metrics;
using GoQueue.Server.Runtime;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Node;

/// <summary>
/// Collects diagnostics for bug reports: version, threads, metrics and recent log lines. They contain no messages or keys.
/// </summary>
internal sealed class DiagnosticsAdmin(ServerOptions options, MetricCollector metrics, RecentLog log, TimeProvider time)
{
    /// <summary>Codes: InvalidArgument.</summary>
    public async ValueTask<Result<V1.GetDiagnosticsResponse>> GetAsync(
        V1.GetDiagnosticsRequest request,
        CancellationToken cancellationToken
    )
    {
        if (request.LogLines is < 0 or > RecentLog.Capacity)
        {
            return new Error(ErrorCode.InvalidArgument, $"logLines must be 0 to {RecentLog.Capacity}, not {request.LogLines}");
        }

        using Process process = Process.GetCurrentProcess();
        using MemoryStream text = new();
        await metrics.WriteAsync(text, isOpenMetrics: false, cancellationToken);
        V1.GetDiagnosticsResponse response = new()
        {
            Node = options.NodeId.Value,
            Version = Product.Version,
            Runtime = RuntimeInformation.FrameworkDescription,
            System = $"{RuntimeInformation.OSDescription} {RuntimeInformation.ProcessArchitecture}",
            Processors = Environment.ProcessorCount,
            NowMs = time.GetUtcNow().ToUnixTimeMilliseconds(),
            StartedMs = new DateTimeOffset(process.StartTime).ToUnixTimeMilliseconds(),
            Metrics = Encoding.UTF8.GetString(text.GetBuffer(), 0, (int)text.Length),
        };
        response.Threads.AddRange(ThreadFigures.Read());
        response.Log.AddRange(log.Lines(request.LogLines == 0 ? RecentLog.Capacity : request.LogLines));
        return response;
    }
}
