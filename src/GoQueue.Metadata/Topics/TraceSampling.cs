using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using GoQueue.Core;

namespace GoQueue.Metadata.Topics;

/// <summary>
/// Selects the messages of a topic to trace in addition to failed ones, which are always traced. Written as <c>failures</c>, <c>1%</c>,
/// <c>flagged</c> or <c>flagged+1%</c>.
/// </summary>
/// <param name="Millionths">The sampling rate, in millionths of all messages.</param>
/// <param name="IsFlagged">Also traces messages whose <c>traceparent</c> has the sampled flag.</param>
public readonly record struct TraceSampling(int Millionths, bool IsFlagged)
{
    public const int All = 1_000_000;

    public const string Expected =
        "use failures, a percentage such as 1%, flagged (messages that the producer traces), or a combination such as flagged+1%";

    private const string FailuresWord = "failures";
    private const string FlaggedWord = "flagged";

    /// <summary>Traces only failed messages.</summary>
    public static TraceSampling Failures => default;

    /// <summary>True if any messages other than failed ones are traced.</summary>
    public bool IsOn => Millionths > 0 || IsFlagged;

    public bool IsValid => Millionths is >= 0 and <= All;

    /// <summary>Parses a sampling setting in the format that <see cref="Expected"/> describes.</summary>
    public static bool TryParse([NotNullWhen(true)] string? text, out TraceSampling sampling)
    {
        sampling = default;
        foreach (string part in (text ?? string.Empty).Split('+', StringSplitOptions.TrimEntries))
        {
            if (part.Equals(FlaggedWord, StringComparison.OrdinalIgnoreCase) && !sampling.IsFlagged)
            {
                sampling = sampling with { IsFlagged = true };
            }
            else if (
                part.EndsWith('%')
                && sampling.Millionths == 0
                && decimal.TryParse(
                    part[..^1],
                    NumberStyles.AllowDecimalPoint | NumberStyles.AllowTrailingWhite,
                    CultureInfo.InvariantCulture,
                    out decimal percent
                )
                && percent is >= 0 and <= 100
                && decimal.IsInteger(percent * (All / 100))
            )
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

    /// <summary>
    /// Returns true if the message is sampled. Depends only on the offset, so all nodes agree without reading the message.
    /// </summary>
    public bool Picks(Offset offset)
    {
        if (Millionths is 0 or All)
        {
            return Millionths == All;
        }

        // Scatters adjacent offsets, so that periodic producer patterns do not bias the sample.
        ulong mixed = unchecked((ulong)offset.Value * 0x9E3779B97F4A7C15);
        mixed = unchecked((mixed ^ (mixed >> 32)) * 0xD6E8FEB86659FD93);
        return (mixed ^ (mixed >> 32)) % All < (ulong)Millionths;
    }

    /// <summary>
    /// Returns the index, relative to <paramref name="first"/>, of the next sampled message in a consecutive range; -1 if there is none.
    /// </summary>
    /// <param name="from">The index at which to start searching.</param>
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

    public override string ToString() =>
        (Millionths, IsFlagged) switch
        {
            (0, false) => FailuresWord,
            (0, true) => FlaggedWord,
            _ => string.Create(
                CultureInfo.InvariantCulture,
                $"{(IsFlagged ? FlaggedWord + "+" : string.Empty)}{Millionths / 10_000m:0.####}%"
            ),
        };
}
