using GoQueue.Core;

namespace GoQueue.Metadata.Commands;

/// <summary>Every node reads this level: from now on all that needs it may be written (docs/adr/0054). A cluster that has it, or more, stays as it is.</summary>
public sealed record RaiseLevelCommand(byte Level) : MetadataCommand
{
    public override Error? Validate() => Level > 0 ? null : new Error(ErrorCode.InvalidArgument, "the new format level must be greater than 0");
}
