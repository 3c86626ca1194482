using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;

namespace GoQueue.Core;

/// <summary>
/// Assertions that stay enabled in Release builds. A failed assertion stops the partition or the process, so that corruption does not
/// spread.
/// </summary>
public static class Invariant
{
    /// <exception cref="InvariantViolationException">The condition is false.</exception>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static void Check([DoesNotReturnIf(false)] bool condition, string rule)
    {
        if (!condition)
        {
            Fail(rule);
        }
    }

    /// <summary>Checks a condition and reports the expected and actual values. The values are formatted only if the check fails.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static void Check([DoesNotReturnIf(false)] bool condition, string rule, long expected, long seen)
    {
        if (!condition)
        {
            Fail($"{rule} (expected {expected}, saw {seen})");
        }
    }

    [DoesNotReturn]
    private static void Fail(string rule) => throw new InvariantViolationException(rule);
}
