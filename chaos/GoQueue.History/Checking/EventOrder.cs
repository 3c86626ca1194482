using GoQueue.History.Events;
using GoQueue.History.Format;

namespace GoQueue.History.Checking;

/// <summary>
/// Checks that a history is well-formed: events are ordered, each process has one open operation, and outcomes match invocations. Invalid
/// events are reported and excluded.
/// </summary>
internal sealed class EventOrder
{
    private readonly Dictionary<int, HistoryEvent> open = [];
    private readonly HashSet<int> retired = [];
    private readonly List<HistoryProblem> problems = [];
    private long lastIndex = -1;
    private long lastTime = long.MinValue;

    /// <summary>The first problems found.</summary>
    public IReadOnlyList<HistoryProblem> Problems => problems;

    public long ProblemCount { get; private set; }

    /// <summary>The invocations without an outcome, in order.</summary>
    public IEnumerable<HistoryEvent> Open => open.Values.OrderBy(static invocation => invocation.Index);

    /// <summary>Takes the next event.</summary>
    /// <param name="invocation">The matching invocation, if the event is an outcome.</param>
    /// <returns>False when it must be left out.</returns>
    public bool Accept(HistoryEvent next, out HistoryEvent? invocation)
    {
        invocation = null;
        return CheckIndex(next)
            && CheckTime(next)
            && (next.Operation.IsObservation() ? CheckObservation(next) : CheckProcess(next, out invocation));
    }

    private bool CheckIndex(HistoryEvent next)
    {
        if (next.Index <= lastIndex)
        {
            return next.Index == lastIndex
                ? Refuse(ProblemKind.DuplicateIndex, next, $"index {next.Index} is duplicated; the second event is ignored")
                : Refuse(
                    ProblemKind.OutOfOrder,
                    next,
                    $"index {next.Index} follows {lastIndex}: out of order, or two histories in one; the event is ignored"
                );
        }

        if (next.Index != lastIndex + 1)
        {
            Refuse(ProblemKind.Gap, next, $"indexes {lastIndex + 1} to {next.Index - 1} are missing, so their events are unknown");
        }

        lastIndex = next.Index;
        return true;
    }

    private bool CheckTime(HistoryEvent next)
    {
        if (next.Time < lastTime)
        {
            return Refuse(
                ProblemKind.TimeGoesBack,
                next,
                $"time {next.Time} is before {lastTime} of the previous event; the event is ignored"
            );
        }

        lastTime = next.Time;
        return true;
    }

    private bool CheckObservation(HistoryEvent next) =>
        next.Type != EventType.Invoke
        || Refuse(ProblemKind.TwoOpen, next, $"{next.Operation.Name()} is an observation and cannot be invoked; the event is ignored");

    private bool CheckProcess(HistoryEvent next, out HistoryEvent? invocation)
    {
        invocation = null;
        if (next.Type == EventType.Invoke)
        {
            if (retired.Contains(next.Process))
            {
                return Refuse(
                    ProblemKind.ProcessNotRetired,
                    next,
                    $"process {next.Process} invokes an operation after one whose outcome is unknown; the event is ignored"
                );
            }

            return open.TryAdd(next.Process, next)
                || Refuse(
                    ProblemKind.TwoOpen,
                    next,
                    $"process {next.Process} invokes an operation while its operation {open[next.Process].Index} is open; the event is ignored"
                );
        }

        if (!open.TryGetValue(next.Process, out HistoryEvent? asked) || asked.Operation != next.Operation)
        {
            return Refuse(
                ProblemKind.OutcomeWithoutInvocation,
                next,
                $"an outcome of {next.Operation.Name()} of process {next.Process} has no invocation; the event is ignored"
            );
        }

        open.Remove(next.Process);
        if (next.Type == EventType.Info)
        {
            retired.Add(next.Process);
        }

        invocation = asked;
        return true;
    }

    private bool Refuse(ProblemKind kind, HistoryEvent at, string message)
    {
        ProblemCount++;
        if (problems.Count < HistoryReader.MaxProblems)
        {
            problems.Add(new HistoryProblem(kind, at.Line, at.Line > 0 ? message : $"event {at.Index}: {message}"));
        }

        return false;
    }
}
