using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using GoQueue.Core;

namespace GoQueue.Metadata.Topics;

/// <summary>
/// The messages of a topic whose life is recorded, beside those that fail, which always are. As text <c>failures</c>, <c>1%</c>, <c>flagged</c> or <c>flagged+1%</c>.
/// </summary>
/// <param name="Millionths">Share of all messages.</param>
/// <param name="IsFlagged">Also those whose producer records their trace: it says so in their traceparent.</param>
public readonly record struct TraceSampling(int Millionths, bool IsFlagged)
{
    public const int All = 1_000_000;

    public const string Expected =
        "use failures, a percentage such as 1%, flagged (messages that the producer traces), or a combination such as flagged+1%";

    private const string FailuresWord = "failures";
    private const string FlaggedWord = "flagged";

    /// <summary>Only what fails.</summary>
    public static TraceSampling Failures => default;

    /// <summary>Whether anything is recorded of messages that do not fail.</summary>
    public bool IsOn => Millionths > 0 || IsFlagged;

    public bool IsValid => Millionths is >= 0 and <= All;

    /// <summary>False when it makes no sense; <see cref="Expected"/> says what does.</summary>
    public static bool TryParse([NotNullWhen(true)] string? text, out TraceSampling sampling)
    {
        sampling = default;
        foreach (string part in (text ?? string.Empty).Split('+', StringSplitOptions.TrimEntries))
        {
            if (part.Equals(FlaggedWord, StringComparison.OrdinalIgnoreCase) && !sampling.IsFlagged)
            {
                sampling = sampling with { IsFlagged = true };
            }
            else if (part.EndsWith('%') && sampling.Millionths == 0 && decimal.TryParse(part[..^1], NumberStyles.AllowDecimalPoint | NumberStyles.AllowTrailingWhite, CultureInfo.InvariantCulture, out decimal percent)
                && percent is >= 0 and <= 100 && decimal.IsInteger(percent * (All / 100)))
            {
                sampling = sampling with { Millionths = (int)(percent * (All / 100)) };
            }
            else if (!part.Equals(FailuresWord, StringComparison.OrdinalIgnoreCase))
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Whether a message is in the share. Every node decides the same, and reads nothing for it.</summary>
    public bool Picks(Offset offset)
    {
        if (Millionths is 0 or All)
        {
            return Millionths == All;
        }

        ulong mixed = unchecked((ulong)offset.Value * 0x9E3779B97F4A7C15); // neighbours lie far apart, and no period of the producer meets one of ours
        mixed = unchecked((mixed ^ (mixed >> 32)) * 0xD6E8FEB86659FD93);
        return (mixed ^ (mixed >> 32)) % All < (ulong)Millionths;
    }

    /// <summary>The first of so many neighbouring messages that is in the share, counted from <paramref name="first"/>; -1 without one.</summary>
    /// <param name="from">Those before it are passed over.</param>
    public int NextPicked(Offset first, int from, int count)
    {
        for (int i = from; i < count; i++)
        {
            if (Picks(first + i))
            {
                return i;
            }
        }

        return -1;
    }

    public override string ToString() => (Millionths, IsFlagged) switch
    {
        (0, false) => FailuresWord,
        (0, true) => FlaggedWord,
        _ => string.Create(CultureInfo.InvariantCulture, $"{(IsFlagged ? FlaggedWord + "+" : string.Empty)}{Millionths / 10_000m:0.####}%"),
    };
}
