using GoQueue.Core;

namespace GoQueue.Metadata.Commands;

/// <summary>Sets the replication throttle for replicas that a reassignment is adding.</summary>
/// <param name="BytesPerSecond">
/// The inbound and outbound limit per broker: 0 for unlimited, or at least <see cref="MinBytesPerSecond"/>.
/// </param>
public sealed record SetReassignmentRateCommand(long BytesPerSecond) : MetadataCommand
{
    /// <summary>The minimum rate. A lower one would not keep up even with an idle cluster's state records.</summary>
    public const long MinBytesPerSecond = 64 << 10;

    public override Error? Validate() =>
        BytesPerSecond is 0 or >= MinBytesPerSecond
            ? null
            : new Error(
                ErrorCode.InvalidArgument,
                $"a reassignment rate of {BytesPerSecond} bytes/s: use 0 for no limit or at least {MinBytesPerSecond}"
            );
}
