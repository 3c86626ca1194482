using GoQueue.Core;
using GoQueue.Metadata.Schemas;

namespace GoQueue.Metadata.Commands;

/// <param name="Version">0 for all of the subject.</param>
/// <param name="IsPermanent">For those that are deleted already: they go for good.</param>
public sealed record DeleteSchemasCommand(string Subject, int Version, bool IsPermanent) : MetadataCommand
{
    public override Error? Validate() => SubjectName.Validate(Subject) is { } refused ? refused
        : Version >= 0 ? null : new Error(ErrorCode.InvalidArgument, $"schema version {Version} is invalid");
}
