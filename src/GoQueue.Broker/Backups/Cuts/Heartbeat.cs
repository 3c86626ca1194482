using System.Globalization;
using System.Text;
using GoQueue.Core;

namespace GoQueue.Broker.Backups.Cuts;

/// <summary>The content of a claim, which its owner rewrites periodically to show that it is running.</summary>
/// <param name="Verified">The time of the newest backup that has passed a verification; 0 if there is none.</param>
internal sealed record Heartbeat(UnixMillis Time, TimeSpan Period, UnixMillis Verified)
{
    public const int MaxBytes = 4096;

    public static readonly TimeSpan LongestPeriod = TimeSpan.FromSeconds(15);

    public byte[] Encode(string? clusterId) =>
        Encoding.UTF8.GetBytes(
            string.Create(
                CultureInfo.InvariantCulture,
                $"cluster {clusterId}\nheartbeat {Time.Value} {(long)Period.TotalMilliseconds} {Verified.Value}\n"
            )
        );

    /// <summary>Returns null for a claim without a heartbeat.</summary>
    public static Heartbeat? Read(byte[]? claim) =>
        Encoding.UTF8.GetString(claim ?? []).Split('\n') is [_, string line, ..]
        && line.Split(' ') is ["heartbeat", string time, string period, string verified, ..]
        && long.TryParse(time, NumberStyles.None, CultureInfo.InvariantCulture, out long timeMillis)
        && int.TryParse(period, NumberStyles.None, CultureInfo.InvariantCulture, out int periodMillis)
        && long.TryParse(verified, NumberStyles.None, CultureInfo.InvariantCulture, out long verifiedMillis)
            ? new Heartbeat(new UnixMillis(timeMillis), TimeSpan.FromMilliseconds(periodMillis), new UnixMillis(verifiedMillis))
            : null;
}
