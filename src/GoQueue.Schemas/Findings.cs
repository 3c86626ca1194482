using System.Runtime.CompilerServices;

namespace GoQueue.Schemas;

/// <summary>
/// Comparing schemas that contain themselves (S5): a pair that is being compared, or was, counts as compatible, and the whole is repeated until no more pairs turn out not to be. A single such pass could
/// hide one behind another. What it may cost is bounded.
/// </summary>
internal sealed class Findings
{
    public const int MaxCount = 20;

    private const int MaxSteps = 50_000;

    private readonly Dictionary<string, IReadOnlyList<string>> broken = [];
    private readonly HashSet<string> assumed = [];
    private int steps;

    private bool IsExhausted => steps > MaxSteps;

    /// <summary>The reasons that hold when all pairs are known.</summary>
    public static IReadOnlyList<string> Of(Func<Findings, IReadOnlyList<string>> compare)
    {
        Findings findings = new();
        while (true)
        {
            int before = findings.broken.Count;
            findings.assumed.Clear();
            IReadOnlyList<string> reasons = compare(findings);
            if (findings.IsExhausted)
            {
                return ["the schemas are nested too deeply or have too many alternatives to be compared; simplify them"];
            }

            if (findings.broken.Count == before)
            {
                return reasons;
            }
        }
    }

    /// <summary>Compares two things that may contain themselves.</summary>
    public IReadOnlyList<string> Pair(string pair, Func<IReadOnlyList<string>> compare)
    {
        if (broken.TryGetValue(pair, out IReadOnlyList<string>? known))
        {
            return known;
        }

        if (!assumed.Add(pair) || !Step())
        {
            return [];
        }

        IReadOnlyList<string> reasons = compare();
        if (reasons.Count > 0)
        {
            broken[pair] = [.. reasons.Take(MaxCount)];
        }

        return reasons;
    }

    /// <summary>False when no more may be done; the result is thrown away then.</summary>
    public bool Step()
    {
        steps = RuntimeHelpers.TryEnsureSufficientExecutionStack() ? steps + 1 : MaxSteps + 1;
        return !IsExhausted;
    }
}
