using GoQueue.Core;

namespace GoQueue.Metadata.Commands;

/// <summary>Stops reporting possible data loss for the events that an operator has handled. The events stay listed.</summary>
/// <param name="Through">The version of the newest handled event.</param>
public sealed record ClearLossCommand(long Through) : MetadataCommand
{
    public override Error? Validate() =>
        Through >= 0 ? null : new Error(ErrorCode.InvalidArgument, $"the event version {Through} is negative");
}
