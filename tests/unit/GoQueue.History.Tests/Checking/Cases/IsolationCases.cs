using GoQueue.History.Events;
using static GoQueue.History.Tests.Checking.Case;

namespace GoQueue.History.Tests.Checking.Cases;

/// <summary>Availability during a lasting fault, A1 to A4. Unless a case says otherwise, node c is faulty and the core is a and b.</summary>
internal static class IsolationCases
{
    public static readonly AttemptValue Publish = On("a", "b", "c");

    private static readonly AttemptValue Ready = new() { Kind = AttemptKind.Ready, Request = "readiness" };
    private static readonly AttemptValue Poll = new() { Kind = AttemptKind.Partial, Request = "poll" };

    public static readonly Case[] All =
    [
        Flagged("A1", "a node of the core stays unready", static h => Lasting(h).Repeat("a", Ready, static _ => false)),
        Clean("A1", "the faulty node stays unready", static h => Lasting(h).Repeat("c", Ready, static _ => false)),
        Flagged("A1", "the controller changes after 20 s", static h =>
            Lasting(h).Names("a", AttemptKind.Controller, static s => s < 20 ? "a" : "b")
        ),
        Clean("A1", "the controller changes after 10 s", static h =>
            Lasting(h).Names("a", AttemptKind.Controller, static s => s < 10 ? "c" : "b")
        ),
        Flagged("A1", "two nodes disagree about the controller", static h =>
            Lasting(h).Names("a", AttemptKind.Controller, static _ => "a").Names("b", AttemptKind.Controller, static _ => "b")
        ),
        Flagged("A2", "publishes stay rejected", static h => Lasting(h).Repeat("a", Publish, static _ => false)),
        Flagged("A2", "publishes resume after 17 s", static h => Lasting(h).Repeat("a", Publish, static s => s >= 17)),
        Clean("A2", "publishes resume after 14 s", static h => Lasting(h).Repeat("a", Publish, static s => s >= 14)),
        Flagged("A2", "one publish fails after 20 s", static h => Lasting(h).Repeat("a", Publish, static s => s != 20)),
        Flagged("A2", "a publish waits for 16 s", static h =>
            Lasting(h).Wait(16_000).At("a").See(Operation.Attempt, Publish with { Millis = 16_000 })
        ),
        Clean("A2", "the partition has too few replicas in the core", static h => Lasting(h).Repeat("a", On("a", "c"), static _ => false)),
        Clean("A2", "publishes fail after the end of the fault", static h =>
            Lasting(h).Fault(1, FaultEdge.End).Repeat("a", Publish, static _ => false)
        ),
        Clean("A2", "one side of a bridge is served", static h =>
            Lasting(h, ["a", "b"], ["b", "c"]).Repeat("a", Publish, static _ => false).Repeat("c", Publish, static _ => true)
        ),
        Flagged("A2", "each side of a bridge is served in part", static h =>
            Lasting(h, ["a", "b"], ["b", "c"]).Repeat("a", Publish, static _ => false).Repeat("c", Publish, static s => s % 2 == 0)
        ),
        Flagged("A3", "polls fail", static h => Lasting(h).Repeat("b", Poll, static _ => false)),
        Clean("A3", "polls fail for 5 s", static h => Lasting(h).Repeat("b", Poll, static s => s >= 5)),
        Flagged("A4", "health names another node", static h => Lasting(h).Names("a", AttemptKind.Health, static _ => "b")),
        Flagged("A4", "health stops naming the node", static h => Lasting(h).Names("a", AttemptKind.Health, static s => s < 20 ? "c" : "")),
        Clean("A4", "health names the node after 10 s", static h =>
            Lasting(h).Names("a", AttemptKind.Health, static s => s < 10 ? "" : "c")
        ),
    ];

    public static Script Lasting(Script history, params string[][] cores) =>
        history
            .Fault(1, FaultEdge.Making)
            .See(
                Operation.Lasting,
                new LastingValue
                {
                    Fault = "cut",
                    Nodes = ["a", "b", "c"],
                    Cores =
                        cores.Length > 0
                            ? cores
                            :
                            [
                                ["a", "b"],
                            ],
                }
            )
            .Fault(1, FaultEdge.Begin);

    /// <summary>Records one attempt per second.</summary>
    public static Script Repeat(this Script history, string node, AttemptValue request, Func<int, bool> succeeds, int seconds = 25)
    {
        for (int second = 0; second < seconds; second++)
        {
            history.At(node).As(succeeds(second) ? EventType.Ok : EventType.Fail).See(Operation.Attempt, request).Wait(999);
        }

        return history;
    }

    private static Script Names(this Script history, string node, AttemptKind kind, Func<int, string> name)
    {
        for (int second = 0; second < 25; second++)
        {
            history.Repeat(
                node,
                new AttemptValue
                {
                    Kind = kind,
                    Request = $"{kind}",
                    Names = [name(second)],
                },
                static _ => true,
                seconds: 1
            );
        }

        return history;
    }

    private static AttemptValue On(params string[] replicas) =>
        new()
        {
            Kind = AttemptKind.Operation,
            Request = "publish",
            Replicas = replicas,
            MinInSync = 2,
        };
}
