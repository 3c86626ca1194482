using System.Text;
using System.Text.Json;
using GoQueue.Core;

namespace GoQueue.Broker.Tracing;

/// <summary>Matches trace lines against a query. Cheap byte checks come first, because most lines do not match.</summary>
internal sealed class TraceFilter
{
    private readonly TraceQuestion question;
    private readonly Dictionary<TraceLogId, List<long>>? places;
    private readonly List<byte[]> texts = []; // a line must contain all of these
    private readonly HashSet<string>? sources;

    public TraceFilter(TraceQuestion question)
    {
        this.question = question;
        AddText(question.TraceId);
        AddText(question.Topic);
        AddText(question.Key);
        if (question.Places is null)
        {
            return;
        }

        places = [];
        sources = [.. question.Places];
        foreach (string place in question.Places)
        {
            if (TraceLogId.TryParse(place, out TraceLogId log, out Offset offset))
            {
                places.TryAdd(log, []);
                places[log].Add(offset.Value);
            }
        }
    }

    public bool Matches(ReadOnlySpan<byte> line)
    {
        if (!TraceLine.TryReadPlace(line, out TraceRange range))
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

        bool isThere = places is null || (places.TryGetValue(range.Log, out List<long>? offsets) && offsets.Exists(range.Contains));
        if (!isThere && line.IndexOf("\"from\":\""u8) < 0)
        {
            return false;
        }

        return TraceLine.Read(line) is { } step && Matches(step, isThere);
    }

    private bool Matches(TraceLine step, bool isThere) =>
        step.Time >= question.From
        && (question.Until == 0 || step.Time < question.Until)
        && (question.Steps is null || question.Steps.Contains(step.Step))
        && (question.Topic is null || step.Topic == question.Topic)
        && (question.Key is null || step.Messages.Any(message => message.Key == question.Key))
        && (question.TraceId is null || step.Messages.Any(message => message.TraceId == question.TraceId))
        && (isThere || step.Messages.Any(message => message.From is { } from && sources!.Contains(from)));

    /// <summary>Adds a required text, escaped as in the trace files.</summary>
    private void AddText(string? text)
    {
        if (text is not null)
        {
            texts.Add(Encoding.UTF8.GetBytes(JsonEncodedText.Encode(text, System.Text.Encodings.Web.JavaScriptEncoder.UnsafeRelaxedJsonEscaping).ToString()));
        }
    }
}
