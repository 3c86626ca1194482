using GoQueue.Broker;
using GoQueue.Core;
using GoQueue.Server.Configuration;
using OpenTelemetry.Exporter;

namespace GoQueue.Server.Api.Traces;

/// <summary>The configured exporters of trace events, in addition to the node's own files.</summary>
internal sealed class TraceOutputs
{
    /// <summary>The OTLP/HTTP path used if the collector URL has none.</summary>
    private const string HttpPath = "/v1/traces";

    public TraceOutputs(TracingOptions options, NodeId node, BrokerMetrics metrics)
    {
        List<TraceOutput> all = [];
        if (options.ToStandardOutput)
        {
            all.Add(new StandardOutput());
        }

        if (options.Collector is { } collector)
        {
            bool isHttp = options.Protocol == CollectorProtocol.Http;
            all.Add(
                new SpanOutput(
                    isHttp && collector.AbsolutePath == "/" ? new Uri(collector, HttpPath) : collector,
                    isHttp ? OtlpExportProtocol.HttpProtobuf : OtlpExportProtocol.Grpc,
                    node.Value
                )
            );
        }

        All = all;
        metrics.ObserveCount("goqueue.tracing.exported", "Trace events exported to standard output or to a collector.", () =>
            All.Sum(static output => output.Passed)
        );
        metrics.ObserveCount(
            "goqueue.tracing.export.dropped",
            "Trace events dropped because the destination was slow or unavailable.",
            () => All.Sum(static output => output.Dropped)
        );
    }

    public IReadOnlyList<TraceOutput> All { get; }

    /// <summary>Sends what is left. That can take seconds when a collector does not respond.</summary>
    public Task CloseAsync() => Task.WhenAll(All.Select(static output => Task.Run(output.Dispose)));
}
