using System.Diagnostics;
using GoQueue.Broker.Tracing;
using OpenTelemetry;
using OpenTelemetry.Exporter;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;

namespace GoQueue.Server.Api.Traces;

/// <summary>
/// Exports trace events as spans to an OTLP collector, such as Jaeger, Tempo or the OpenTelemetry Collector. <see cref="MessageSpans"/>
/// creates the spans.
/// </summary>
internal sealed class SpanOutput : TraceOutput
{
    private const int MaxSpans = 8192;

    /// <summary>How long spans are batched for one export request.</summary>
    private const int GatherMillis = 500;

    private readonly TracerProvider provider;
    private readonly CountingExporter exporter;
    private readonly MessageSpans spans;
    private long made;

    public SpanOutput(Uri endpoint, OtlpExportProtocol protocol, string node)
        : base("traces-otlp")
    {
        exporter = new CountingExporter(this, new OtlpExporterOptions { Endpoint = endpoint, Protocol = protocol });
        provider = Sdk.CreateTracerProviderBuilder()
            .ConfigureResource(resource => resource.AddService("goqueue", serviceInstanceId: node, autoGenerateServiceInstanceId: false))
            .SetSampler(new AlwaysOnSampler()) // the topic's sampling was already applied
            .AddSource(MessageSpans.SourceName)
            .AddProcessor(new BatchActivityExportProcessor(exporter, MaxSpans, GatherMillis))
            .Build();
        spans = new MessageSpans();
    }

    protected override void Write(byte[] lines)
    {
        ReadOnlySpan<byte> all = lines;
        foreach (Range line in all.Split((byte)'\n'))
        {
            if (TraceLine.Read(all[line]) is not { IsReset: false } step)
            {
                continue;
            }

            for (int i = 0; i < step.Count; i++)
            {
                if (made - Passed - exporter.Failed >= MaxSpans)
                {
                    Drop(step.Count - i); // the collector is down or slow
                    break;
                }

                made += spans.Add(step, step.Offset + i) ? 1 : 0;
            }
        }
    }

    protected override void Close()
    {
        spans.Dispose();
        provider.Dispose(); // exports the remaining spans within one request timeout
    }

    /// <summary>Counts exported and dropped spans.</summary>
    private sealed class CountingExporter(SpanOutput output, OtlpExporterOptions options) : OtlpTraceExporter(options)
    {
        private long failed;

        public long Failed => Volatile.Read(ref failed);

        public override ExportResult Export(in Batch<Activity> activityBatch)
        {
            long count = activityBatch.Count;
            ExportResult result = base.Export(activityBatch);
            if (result == ExportResult.Success)
            {
                output.Pass(count);
            }
            else
            {
                Interlocked.Add(ref failed, count);
                output.Drop(count);
            }

            return result;
        }
    }
}
