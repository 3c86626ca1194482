using GoQueue.Core;
using GoQueue.Metadata.Schemas;

namespace GoQueue.Metadata.Commands;

/// <param name="Version">The version to delete; 0 for all versions of the subject.</param>
/// <param name="IsPermanent">Permanently deletes versions that are already soft-deleted.</param>
public sealed record DeleteSchemasCommand(string Subject, int Version, bool IsPermanent) : MetadataCommand
{
    public override Error? Validate() =>
        SubjectName.Validate(Subject) is { } error ? error
        : Version >= 0 ? null
        : new Error(ErrorCode.InvalidArgument, $"schema version {Version} is invalid");
}
