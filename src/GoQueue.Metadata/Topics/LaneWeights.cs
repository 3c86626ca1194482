using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using GoQueue.Core.Records;

namespace GoQueue.Metadata.Topics;

/// <summary>
/// How queues divide deliveries among a topic's priorities: in proportion to weights, or strictly by highest priority first. Written as
/// <c>50/25/15/7/3</c>, from critical to background, or as <c>strict</c>.
/// </summary>
public readonly record struct LaneWeights(short Critical, short High, short Normal, short Low, short Background)
{
    public const short Largest = 1000;

    public const string Expected =
        "use five weights of 1 to 1000 for critical, high, normal, low and background, such as 50/25/15/7/3, or strict";

    public static readonly LaneWeights Default = new(50, 25, 15, 7, 3);

    public static LaneWeights Strict => default;

    private const string StrictWord = "strict";

    public bool IsStrict => this == Strict;

    /// <summary>True if the mode is strict or all weights are in range.</summary>
    public bool IsValid => IsStrict || (IsWeight(Critical) && IsWeight(High) && IsWeight(Normal) && IsWeight(Low) && IsWeight(Background));

    /// <summary>
    /// Parses weights in the format that <see cref="Expected"/> describes. Ignores case and spaces, and accepts commas or colons instead of
    /// slashes.
    /// </summary>
    public static bool TryParse([NotNullWhen(true)] string? text, out LaneWeights weights)
    {
        weights = Strict;
        if (text?.Trim().Equals(StrictWord, StringComparison.OrdinalIgnoreCase) == true)
        {
            return true;
        }

        string[] parts = text?.Split(['/', ',', ':'], StringSplitOptions.TrimEntries) ?? [];
        short[] numbers =
        [
            .. parts.Select(static part =>
                short.TryParse(part, NumberStyles.None, CultureInfo.InvariantCulture, out short number) ? number : (short)-1
            ),
        ];
        if (numbers.Length != 5)
        {
            return false;
        }

        weights = new LaneWeights(numbers[0], numbers[1], numbers[2], numbers[3], numbers[4]);
        return weights is { IsValid: true, IsStrict: false };
    }

    public int Of(PriorityLane lane) =>
        lane switch
        {
            PriorityLane.Critical => Critical,
            PriorityLane.High => High,
            PriorityLane.Low => Low,
            PriorityLane.Background => Background,
            _ => Normal,
        };

    public override string ToString() => IsStrict ? StrictWord : $"{Critical}/{High}/{Normal}/{Low}/{Background}";

    private static bool IsWeight(short weight) => weight is >= 1 and <= Largest;
}
