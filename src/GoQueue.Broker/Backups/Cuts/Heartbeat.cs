using System.Globalization;
using System.Text;
using GoQueue.Core;

namespace GoQueue.Broker.Backups.Cuts;

/// <summary>What the owner of a location writes periodically to show that it is running.</summary>
/// <param name="Verified">The time of the newest backup that has passed a verification; 0 if there is none.</param>
internal sealed record Heartbeat(UnixMillis Time, TimeSpan Period, UnixMillis Verified)
{
    public const int MaxBytes = 4096;

    private const int MaxDamaged = 180;

    public static readonly TimeSpan LongestPeriod = TimeSpan.FromSeconds(15);

    /// <summary>The ids of the backups that are known to be damaged. A heartbeat keeps the last ones that fit.</summary>
    public string[] Damaged { get; init; } = [];

    /// <summary>Whether the controller's options disable continuous backups.</summary>
    public bool AreBackupsOff { get; init; }

    public byte[] Encode(string? clusterId) =>
        Encoding.UTF8.GetBytes(
            string.Create(
                CultureInfo.InvariantCulture,
                $"cluster {clusterId}\nheartbeat {Time.Value} {(long)Period.TotalMilliseconds} {Verified.Value}{(AreBackupsOff ? " off" : null)}\n"
            ) + (Damaged.Length > 0 ? $"damaged {string.Join(' ', Damaged.TakeLast(MaxDamaged))}\n" : string.Empty)
        );

    /// <summary>Returns null for a claim without a heartbeat.</summary>
    public static Heartbeat? Read(byte[]? claim) =>
        Encoding.UTF8.GetString(claim ?? []).Split('\n') is [_, string line, .. string[] rest]
        && line.Split(' ') is ["heartbeat", string time, string period, string verified, .. string[] flags]
        && long.TryParse(time, NumberStyles.None, CultureInfo.InvariantCulture, out long timeMillis)
        && int.TryParse(period, NumberStyles.None, CultureInfo.InvariantCulture, out int periodMillis)
        && long.TryParse(verified, NumberStyles.None, CultureInfo.InvariantCulture, out long verifiedMillis)
            ? new Heartbeat(new UnixMillis(timeMillis), TimeSpan.FromMilliseconds(periodMillis), new UnixMillis(verifiedMillis))
            {
                Damaged = rest.FirstOrDefault()?.Split(' ') is ["damaged", .. string[] ids] ? ids : [],
                AreBackupsOff = flags is ["off", ..],
            }
            : null;
}
