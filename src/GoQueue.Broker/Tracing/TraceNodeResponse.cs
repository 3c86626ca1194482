using System.Text.Json;

namespace GoQueue.Broker.Tracing;

/// <summary>A node's response to a trace query: one line of statistics, then the matching events.</summary>
/// <param name="Steps">The events, newest first.</param>
internal sealed record TraceNodeResponse(TraceNodeStats Stats, IReadOnlyList<TraceLine> Steps)
{
    public static readonly TraceNodeResponse Nothing = new(new TraceNodeStats(), []);

    /// <summary>Parses a response. Returns null if the format is unrecognized.</summary>
    public static TraceNodeResponse? Read(ReadOnlySpan<byte> response)
    {
        int end = response.IndexOf((byte)'\n');
        if (end < 0)
        {
            return null;
        }

        try
        {
            TraceNodeStats? stats = JsonSerializer.Deserialize(response[..end], TraceJson.Default.TraceNodeStats);
            List<TraceLine> steps = [];
            response = response[(end + 1)..];
            foreach (Range line in response.Split((byte)'\n'))
            {
                if (TraceLine.Read(response[line]) is { } step)
                {
                    steps.Add(step);
                }
            }

            return stats is null ? null : new TraceNodeResponse(stats, steps);
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
