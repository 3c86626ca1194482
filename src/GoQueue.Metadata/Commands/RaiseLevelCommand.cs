using GoQueue.Core;

namespace GoQueue.Metadata.Commands;

/// <summary>
/// Raises the cluster's format level once every node supports it, which enables the formats that need it (docs/adr/0054). A no-op if the
/// level is already at least as high.
/// </summary>
public sealed record RaiseLevelCommand(byte Level) : MetadataCommand
{
    public override Error? Validate() =>
        Level > 0 ? null : new Error(ErrorCode.InvalidArgument, "the new format level must be greater than 0");
}
