using GoQueue.Broker.Tracing;
using GoQueue.Core;

namespace GoQueue.Fuzz.Targets;

/// <summary>Lines of recorded steps, and questions about them: read or passed over, whatever they are.</summary>
internal sealed class TraceTarget : IFuzzTarget
{
    private static readonly byte[] Line =
        """
        {"log":"0123456789abcdef","offset":7,"count":2,"time":1,"step":"nacked","topic":"t","partition":0,"node":"n1","group":"g","attempt":1,"messages":[{"offset":7,"traceParent":"00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01","key":"k","from":"0123456789abcdef0000000000000001"}]}
        """u8.ToArray();

    public string Name => "trace";

    public IEnumerable<byte[]> Seeds { get; } =
    [
        Line,
        new TraceQuery { Places = ["0123456789abcdef0000000000000007"], MaxLines = 10 }.Write(),
        new TraceQuery
        {
            TraceId = "4bf92f3577b34da6a3ce929d0e0e4736",
            Topic = "t",
            Key = "k",
            From = 1,
            Until = 2,
        }.Write(),
    ];

    public void Run(ReadOnlySpan<byte> input)
    {
        if (TraceLine.Read(input) is { } step && TraceLine.TryReadRange(input, out TraceRange place))
        {
            Invariant.Check((place.First, place.Count) == (step.Offset, step.Count), "the quick look and the whole one see the same place");
        }

        new TraceFilter(new TraceQuery { TraceId = "4bf92f3577b34da6a3ce929d0e0e4736" }).Matches(input);
        if (TraceQuery.Read(input) is { } question)
        {
            new TraceFilter(question).Matches(Line);
        }

        _ = TraceNodeResponse.Read(input);
    }
}
