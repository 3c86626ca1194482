namespace GoQueue.Schemas;

/// <summary>
/// Compares recursive schemas in bounded time (S5). A pair that is still being compared is assumed to be compatible. If such an
/// assumption turns out to be wrong, the compatible results that may depend on it are discarded.
/// </summary>
internal sealed class CompatibilityFindings
{
    public const int MaxCount = 20;

    private const int MaxReasonLength = 1000;

    /// <summary>The cost of comparing one pair, in validation steps.</summary>
    private const int StepCost = 64;

    private const int MinSteps = 150_000;

    private readonly Dictionary<object, IReadOnlyList<string>> results = [];
    private readonly HashSet<object> reused = [];
    private readonly Stack<object> compatible = [];

    private CompatibilityFindings(long schemaLength) => Budget = PayloadCheck.WithBudget(StepCost * (MinSteps + (schemaLength / 2)));

    /// <summary>The remaining work. Validation of listed values and pattern matching are charged to it as well.</summary>
    public PayloadCheck Budget { get; }

    /// <summary>Runs a comparison with a work limit that is linear in the total length of the schemas.</summary>
    public static IReadOnlyList<string> Of(long schemaLength, Func<CompatibilityFindings, IReadOnlyList<string>> compare)
    {
        try
        {
            CompatibilityFindings findings = new(schemaLength);
            IReadOnlyList<string> reasons = compare(findings);
            findings.Step();
            return reasons;
        }
        catch (Exception limit) when (limit is NotSupportedException or InsufficientExecutionStackException)
        {
            return ["the schemas are nested too deeply or have too many alternatives to be compared; simplify them"];
        }
    }

    /// <summary>Removes the middle of a long path or reason, which would otherwise grow with each level of nesting.</summary>
    public static string Shorten(string text) =>
        text.Length <= MaxReasonLength
            ? text
            : $"{text.AsSpan(0, MaxReasonLength / 3)}...{text.AsSpan(text.Length - (MaxReasonLength / 2))}";

    /// <summary>Compares a pair of possibly recursive schemas.</summary>
    public IReadOnlyList<string> Pair(object pair, Func<IReadOnlyList<string>> compare)
    {
        if (!results.TryAdd(pair, []))
        {
            Spend(4);
            reused.Add(pair);
            return results[pair];
        }

        Step();
        int independent = compatible.Count;
        IReadOnlyList<string> reasons = compare();
        if (reasons.Count == 0)
        {
            compatible.Push(pair);
            return reasons;
        }

        while (compatible.Count > independent && reused.Contains(pair))
        {
            results.Remove(compatible.Pop());
        }

        Spend(reasons.Take(MaxCount).Sum(static reason => reason.Length / 8));
        return results[pair] = [.. reasons.Take(MaxCount)];
    }

    public void Step() => Spend(StepCost);

    /// <exception cref="NotSupportedException">The work limit or the end of the stack has been reached.</exception>
    public void Spend(int steps)
    {
        if (!Budget.Spend(steps) || !Budget.Step())
        {
            throw new NotSupportedException(Budget.Reason);
        }
    }

    /// <summary>Charges for each item when it is enumerated.</summary>
    public IEnumerable<T> Metered<T>(IEnumerable<T> items)
    {
        foreach (T item in items)
        {
            Spend(3);
            yield return item;
        }
    }
}
