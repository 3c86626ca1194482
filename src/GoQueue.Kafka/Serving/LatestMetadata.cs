using GoQueue.Core;
using GoQueue.Metadata.Groups;

namespace GoQueue.Kafka.Serving;

/// <summary>
/// Confirms that a resource does not exist, with at most one quorum read per request. The broker's operations read the quorum for each
/// unknown name, which is too slow for a request with thousands of names. Not thread-safe.
/// </summary>
internal sealed class LatestMetadata(IKafkaBroker broker)
{
    private Error? outcome;

    public void BeginRequest() => outcome = null;

    /// <summary>Waits until this node knows all changes from before the request. Errors: MetadataUnavailable.</summary>
    public async ValueTask<Error> CatchUpAsync(CancellationToken cancellationToken) =>
        outcome ??= await broker.Offsets.CatchUpAsync(cancellationToken) ?? default(Error);

    /// <summary>Errors: InvalidGroupName, UnknownGroup, MetadataUnavailable.</summary>
    /// <param name="group">The internal name.</param>
    public async ValueTask<Result<GroupImage>> FindGroupAsync(string group, CancellationToken cancellationToken)
    {
        Result<GroupImage> known = broker.Image.FindGroup(group);
        if (known.Error.Code != ErrorCode.UnknownGroup)
        {
            return known;
        }

        Error error = await CatchUpAsync(cancellationToken);
        return error.Code == ErrorCode.None ? broker.Image.FindGroup(group) : error;
    }
}
