using System.Runtime.CompilerServices;
using System.Text;

namespace GoQueue.Schemas;

/// <summary>
/// One check of one payload, and what it found: a path and a reason. Reused by its thread, so that what fits costs no memory. How much may be done is bounded, because alternatives inside alternatives
/// would let a small payload keep a processor busy for ever.
/// </summary>
public sealed class PayloadCheck
{
    private const int StepsAtLeast = 100_000;

    [ThreadStatic]
    private static PayloadCheck? kept;

    private readonly List<string> path = [];
    private int stepsLeft;

    private PayloadCheck()
    {
    }

    /// <summary>What does not fit; only after a check that failed.</summary>
    public string Reason { get; private set; } = string.Empty;

    /// <summary>Where, as a JSON pointer.</summary>
    public string Path => path.Count == 0 ? "/" : string.Concat(Enumerable.Reverse(path).Select(static part => "/" + part));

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
        check.stepsLeft = (int)Math.Min(int.MaxValue, StepsAtLeast + (64L * payloadLength));
        return check;
    }

    internal bool Step() => !HasGivenUp
        && (--stepsLeft >= 0 || GiveUp("validation takes too many steps because the schema nests alternatives"))
        && (RuntimeHelpers.TryEnsureSufficientExecutionStack() || GiveUp("the value is nested too deeply"));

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
