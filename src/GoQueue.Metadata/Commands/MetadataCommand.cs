using GoQueue.Core;

namespace GoQueue.Metadata.Commands;

/// <summary>
/// A metadata change as stored in the log; a closed hierarchy. The proposer resolves all nondeterministic values (ids, timestamps,
/// placement) and includes them, along with the versions that they were based on.
/// </summary>
public abstract record MetadataCommand
{
    private protected MetadataCommand() { }

    /// <summary>
    /// The image version that the command is based on. At any other version, the command fails with
    /// <see cref="ErrorCode.PreconditionFailed"/>. Null skips this check.
    /// </summary>
    public long? BasedOn { get; init; }

    /// <summary>Validates the command independently of any state. Returns null if it is valid, or else the error.</summary>
    public abstract Error? Validate();
}
