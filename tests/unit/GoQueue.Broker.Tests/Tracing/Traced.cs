using System.Text;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Broker.Tracing;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Tests.Tracing;

/// <summary>What the tests of traces have in common.</summary>
internal static class Traced
{
    public const string TraceId = "4bf92f3577b34da6a3ce929d0e0e4736";

    public static readonly TopicSettingsPatch Everything = new() { Tracing = new TraceSampling(TraceSampling.All, IsFlagged: false) };

    public static BrokerOptions On(BrokerOptions options) => options with { Tracing = new TraceOptions { MaxBytes = 1 << 20 } };

    public static string Parent(string traceId = TraceId, string flags = "01") => $"00-{traceId}-00f067aa0ba902b7-{flags}";

    /// <summary>A message for each parent; null for none.</summary>
    public static SharedBuffer Batch(params string?[] parents)
    {
        using RecordBatchBuilder builder = new();
        foreach (string? parent in parents)
        {
            RecordHeader[] headers = parent is null ? [] : [RecordHeader.OfText("traceparent", parent)];
            Assert.True(
                builder.TryAppend(
                    Batches.Time,
                    "k"u8,
                    keyIsNull: false,
                    Encoding.UTF8.GetBytes("v"),
                    valueIsNull: false,
                    headers,
                    int.MaxValue
                )
            );
        }

        return builder.Build();
    }

    public static string Steps(this MessageTrace trace) => string.Join(' ', trace.Events.Select(static one => one.Step));

    public static async Task<IReadOnlyList<MessageTrace>> SearchAsync(this ITraceRequests traces, TraceSearch? search = null) =>
        (await traces.SearchAsync(search ?? new TraceSearch { Limit = 100 }, CancellationToken.None)).Messages;

    public static async Task<IReadOnlyList<MessageTrace>> GetAsync(this ITraceRequests traces, string id = TraceId) =>
        (await traces.GetAsync(id, maySee: null, CancellationToken.None)).Messages;
}
