using GoQueue.History.Events;

namespace GoQueue.History.Checking.Isolation;

/// <summary>
/// A1 to A4: from 15 s after the start of a lasting fault, the cluster serves one of the cores that the fault leaves. If it serves none,
/// the findings are those of the core that comes closest.
/// </summary>
internal sealed class IsolationCheck(CheckContext context) : Check(context)
{
    private readonly SortedDictionary<string, AttemptSeries> series = new(StringComparer.Ordinal);
    private HistoryEvent? start;
    private int number;

    public override void Observed(HistoryEvent seen)
    {
        switch (seen.Value)
        {
            case NemesisValue { Edge: FaultEdge.Making } making:
                number = making.Number;
                break;
            case NemesisValue { Edge: FaultEdge.End }:
                Finish();
                break;
            case LastingValue:
                Finish();
                start = seen;
                break;
            case AttemptValue attempt when start is not null:
                string key = $"{attempt.Request}\n{seen.Node}";
                series.TryAdd(key, new AttemptSeries(attempt, seen.Node));
                series[key].Add(seen, seen.Time - start.Time);
                break;
            default:
                break;
        }
    }

    public override void Finish()
    {
        if (start?.Value is LastingValue { Cores.Count: > 0 } fault)
        {
            Conclude(fault, fault.Cores.MinBy(core => Rank([.. FindViolations(fault, core)]))!);
        }

        start = null;
        series.Clear();
    }

    private void Conclude(LastingValue fault, IReadOnlyList<string> core)
    {
        Finding[] findings = [.. FindViolations(fault, core)];
        foreach ((string id, string text, HistoryEvent at) in findings)
        {
            long millis = (at.Time - start!.Time) / 1_000_000;
            Report(id, $"{text}, {millis} ms after the start of {fault.Fault} (core {string.Join(',', core)})", [start.Index, at.Index]);
        }

        AttemptSeries[] owed = [.. series.Values.Where(one => one.IsOwedBy(core))];
        AttemptSeries? worst = owed.Where(static one => one.Kind is AttemptKind.Operation or AttemptKind.Partial)
            .MaxBy(static one => one.LongestOutage);
        if (worst is null || owed.Any(static one => !one.IsTested))
        {
            Context.Doubts.Add($"{fault.Fault} ended before every request was attempted 15 s after its start");
        }

        if (worst is not null)
        {
            Context.Outages.Add(
                new LastingOutage
                {
                    Number = number,
                    Fault = fault.Fault,
                    Core = core,
                    UnavailableMillis = worst.LongestOutage / 1_000_000,
                    Request = worst.ToString(),
                    IsServed = findings.Length == 0,
                }
            );
        }
    }

    private IEnumerable<Finding> FindViolations(LastingValue fault, IReadOnlyList<string> core)
    {
        HistoryEvent? controller = null;
        foreach (AttemptSeries one in series.Values.Where(one => one.IsOwedBy(core)))
        {
            if (one.Violation is { } failed)
            {
                string outcome = failed.Type == EventType.Ok ? "succeeds again only now" : $"fails with {failed.Error}";
                yield return new Finding(IdOf(one.Kind), $"{one} {outcome}", failed);
            }

            foreach (HistoryEvent response in one.LateResponses)
            {
                IReadOnlyList<string> names = AttemptSeries.NamesOf(response);
                if (one.Kind == AttemptKind.Controller)
                {
                    controller ??= response;
                    if (!names.SequenceEqual(AttemptSeries.NamesOf(controller)))
                    {
                        yield return new Finding("A1", $"{response.Node} reports {response.Value} after {controller.Value}", response);
                    }
                }
                else if (fault.Nodes.Except(core).Except(names).FirstOrDefault() is { } unnamed)
                {
                    yield return new Finding("A4", $"{one} does not name {unnamed}", response);
                }
            }
        }
    }

    /// <summary>A core whose nodes are ready is the one that the cluster chose, even if more of its requests fail.</summary>
    private static (int Unstable, int All) Rank(Finding[] findings) => (findings.Count(static one => one.Id == "A1"), findings.Length);

    private static string IdOf(AttemptKind kind) =>
        kind switch
        {
            AttemptKind.Ready or AttemptKind.Controller => "A1",
            AttemptKind.Operation => "A2",
            AttemptKind.Partial => "A3",
            _ => "A4",
        };

    private sealed record Finding(string Id, string Text, HistoryEvent At);
}
