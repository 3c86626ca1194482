using System.Text;
using GoQueue.Core.Records;

namespace GoQueue.Server.Api.Publishing.Rest;

/// <summary>Converts priorities to and from their JSON names.</summary>
internal static class PriorityNames
{
    public const string All = "critical, high, normal, low or background";

    public static ReadOnlySpan<byte> Of(PriorityLane lane) =>
        lane switch
        {
            PriorityLane.Critical => "critical"u8,
            PriorityLane.High => "high"u8,
            PriorityLane.Low => "low"u8,
            PriorityLane.Background => "background"u8,
            _ => "normal"u8,
        };

    /// <summary>Parses a priority, ignoring case and surrounding spaces.</summary>
    public static bool TryParse(ReadOnlySpan<byte> name, out PriorityLane lane)
    {
        name = name.Trim((byte)' ');
        for (lane = PriorityLane.Normal; lane <= PriorityLane.Background; lane++)
        {
            if (Ascii.EqualsIgnoreCase(name, Of(lane)))
            {
                return true;
            }
        }

        return false;
    }
}
