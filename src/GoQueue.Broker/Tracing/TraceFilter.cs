using System.Text;
using System.Text.Json;
using GoQueue.Core;

namespace GoQueue.Broker.Tracing;

/// <summary>Matches trace lines against a query. Cheap byte checks come first, because most lines do not match.</summary>
internal sealed class TraceFilter
{
    private readonly TraceQuery query;
    private readonly Dictionary<TraceLogId, List<long>>? locations;
    private readonly List<byte[]> texts = []; // a line must contain all of these
    private readonly HashSet<string>? sources;

    public TraceFilter(TraceQuery query)
    {
        this.query = query;
        AddText(query.TraceId);
        AddText(query.Topic);
        AddText(query.Key);
        if (query.Places is null)
        {
            return;
        }

        locations = [];
        sources = [.. query.Places];
        foreach (string place in query.Places)
        {
            if (TraceLogId.TryParse(place, out TraceLogId log, out Offset offset))
            {
                locations.TryAdd(log, []);
                locations[log].Add(offset.Value);
            }
        }
    }

    public bool Matches(ReadOnlySpan<byte> line)
    {
        if (!TraceLine.TryReadRange(line, out TraceRange range))
        {
            return false;
        }

        foreach (byte[] text in texts)
        {
            if (line.IndexOf(text) < 0)
            {
                return false;
            }
        }

        bool isThere = locations is null || (locations.TryGetValue(range.Log, out List<long>? offsets) && offsets.Exists(range.Contains));
        if (!isThere && line.IndexOf("\"from\":\""u8) < 0)
        {
            return false;
        }

        return TraceLine.Read(line) is { } step && Matches(step, isThere);
    }

    private bool Matches(TraceLine step, bool isThere) =>
        step.Time >= query.From
        && (query.Until == 0 || step.Time < query.Until)
        && (query.Steps is null || query.Steps.Contains(step.Step))
        && (query.Topic is null || step.Topic == query.Topic)
        && (query.Key is null || step.Messages.Any(message => message.Key == query.Key))
        && (query.TraceId is null || step.Messages.Any(message => message.TraceId == query.TraceId))
        && (isThere || step.Messages.Any(message => message.From is { } from && sources!.Contains(from)));

    /// <summary>Adds a required text, escaped as in the trace files.</summary>
    private void AddText(string? text)
    {
        if (text is not null)
        {
            texts.Add(
                Encoding.UTF8.GetBytes(
                    JsonEncodedText.Encode(text, System.Text.Encodings.Web.JavaScriptEncoder.UnsafeRelaxedJsonEscaping).ToString()
                )
            );
        }
    }
}
