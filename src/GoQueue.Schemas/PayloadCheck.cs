using System.Runtime.CompilerServices;
using System.Text;

namespace GoQueue.Schemas;

/// <summary>
/// One check of one payload, and what it found: a path and a reason. Reused by its thread, so that what fits costs no memory. How much may be done is bounded, because alternatives inside alternatives
/// would let a small payload keep a processor busy for ever.
/// </summary>
public sealed class PayloadCheck
{
    /// <summary>Reading this many bytes costs one step.</summary>
    internal const int BytesPerStep = 32;

    private const int StepsAtLeast = 100_000;

    [ThreadStatic]
    private static PayloadCheck? kept;

    private readonly List<string> path = [];
    private long stepsLeft;

    private PayloadCheck()
    {
    }

    /// <summary>What does not fit; only after a check that failed.</summary>
    public string Reason { get; private set; } = string.Empty;

    /// <summary>Where, as a JSON pointer.</summary>
    public string Path => path.Count == 0 ? "/" : string.Concat(PathSegments.Select(static part => "/" + part));

    internal IEnumerable<string> PathSegments => Enumerable.Reverse(path);

    /// <summary>If no alternative of <c>anyOf</c> matches, reports the error of the alternative that is meant for the value's type.</summary>
    internal bool ExplainsAlternatives { get; set; }

    /// <summary>The time spent so far on patterns that cannot be matched in linear time.</summary>
    internal TimeSpan BacktrackingTime { get; set; }

    internal bool HasGivenUp { get; private set; }

    /// <summary>False inside alternatives, where a failure decides nothing yet.</summary>
    internal bool IsReporting { get; set; }

    /// <summary>That of this thread, ready for a payload of so many bytes.</summary>
    internal static PayloadCheck Begin(int payloadLength)
    {
        PayloadCheck check = kept ??= new PayloadCheck();
        check.path.Clear();
        check.Reason = string.Empty;
        check.IsReporting = true;
        check.HasGivenUp = false;
        check.stepsLeft = StepsAtLeast + (64L * payloadLength);
        check.ExplainsAlternatives = false;
        check.BacktrackingTime = TimeSpan.Zero;
        return check;
    }

    /// <summary>Creates a check that is independent of the thread's own and only limits work.</summary>
    internal static PayloadCheck WithBudget(long steps) => new() { stepsLeft = steps };

    internal bool Spend(long steps) => !HasGivenUp
        && ((stepsLeft -= steps) >= 0 || GiveUp("validation takes too many steps because the schema nests alternatives"));

    internal bool Step() => Spend(1)
        && (RuntimeHelpers.TryEnsureSufficientExecutionStack() || GiveUp("the value is nested too deeply"));

    /// <summary>Returns the reason of a failure and clears its path, for a caller that tracks locations itself.</summary>
    internal string TakeReason()
    {
        path.Clear();
        return Reason;
    }

    /// <summary>Always false.</summary>
    internal bool Fail(string reason)
    {
        if (IsReporting && !HasGivenUp)
        {
            Reason = reason;
        }

        return false;
    }

    /// <summary>Nobody will know whether the payload fits, so it does not, also where an alternative that fails would be fine. Always false.</summary>
    internal bool GiveUp(string reason)
    {
        Reason = HasGivenUp ? Reason : reason;
        HasGivenUp = true;
        return false;
    }

    /// <summary>On the way out of a failure. Always false.</summary>
    internal bool At(string part)
    {
        if (IsReporting)
        {
            path.Add(part);
        }

        return false;
    }

    internal bool At(ReadOnlySpan<byte> part) => IsReporting ? At(Encoding.UTF8.GetString(part)) : false;
}
