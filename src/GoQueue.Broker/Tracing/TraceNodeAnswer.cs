using System.Text.Json;

namespace GoQueue.Broker.Tracing;

/// <summary>A node's response to a trace query: one line of statistics, then the matching events.</summary>
/// <param name="Steps">The events, newest first.</param>
internal sealed record TraceNodeAnswer(TraceNodeFigures Figures, IReadOnlyList<TraceLine> Steps)
{
    public static readonly TraceNodeAnswer Nothing = new(new TraceNodeFigures(), []);

    /// <summary>Parses a response. Returns null if the format is unrecognized.</summary>
    public static TraceNodeAnswer? Read(ReadOnlySpan<byte> answer)
    {
        int end = answer.IndexOf((byte)'\n');
        if (end < 0)
        {
            return null;
        }

        try
        {
            TraceNodeFigures? figures = JsonSerializer.Deserialize(answer[..end], TraceJson.Default.TraceNodeFigures);
            List<TraceLine> steps = [];
            answer = answer[(end + 1)..];
            foreach (Range line in answer.Split((byte)'\n'))
            {
                if (TraceLine.Read(answer[line]) is { } step)
                {
                    steps.Add(step);
                }
            }

            return figures is null ? null : new TraceNodeAnswer(figures, steps);
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
