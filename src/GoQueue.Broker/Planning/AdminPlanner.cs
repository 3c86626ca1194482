using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Planning;
using GoQueue.Metadata.Quorum;

namespace GoQueue.Broker.Planning;

/// <summary>
/// Provides dry run and apply for admin operations. A plan is produced by running the operation on a copy of the metadata, so it matches
/// the real effect. Plans are not stored: the client sends back the plan's identifier, which any node can verify.
/// </summary>
/// <param name="catchUp">Waits until the local metadata is current, or returns an error.</param>
/// <param name="portsOn">Creates the services for a given log and quorum.</param>
public sealed class AdminPlanner(
    IMetadataLog metadata,
    IMetadataQuorum quorum,
    Func<CancellationToken, ValueTask<Error?>> catchUp,
    Func<IMetadataLog, IMetadataQuorum, AdminServices> portsOn
)
{
    /// <summary>Maximum attempts when concurrent changes conflict.</summary>
    private const int MaxTries = 20;

    /// <summary>Waits until the local metadata has every change committed before the call. Errors: MetadataUnavailable.</summary>
    public ValueTask<Error?> CatchUpAsync(CancellationToken cancellationToken) => catchUp(cancellationToken);

    /// <summary>
    /// Returns the changes that the operation would make, without applying them. Errors: the operation's, MetadataUnavailable.
    /// </summary>
    /// <param name="act">The operation; returns null on success.</param>
    public async ValueTask<Result<IReadOnlyList<PlannedChange>>> DryRunAsync(
        Func<AdminServices, ValueTask<Error?>> act,
        CancellationToken cancellationToken
    ) => await catchUp(cancellationToken) is { } unsure ? unsure : await DryRunAsync(metadata.Image, act);

    /// <summary>
    /// Applies the operation only if <paramref name="isMeant"/> accepts its current plan, even under concurrent changes. Returns null on
    /// success. Errors: the operation's, PreconditionFailed, MetadataUnavailable.
    /// </summary>
    public async ValueTask<Error?> ApplyAsync(
        Func<AdminServices, ValueTask<Error?>> act,
        Func<IReadOnlyList<PlannedChange>, Error?> isMeant,
        CancellationToken cancellationToken
    )
    {
        for (int tries = 1; ; tries++)
        {
            if (await catchUp(cancellationToken) is { } unsure)
            {
                return unsure;
            }

            MetadataImage image = metadata.Image;
            if (!(await DryRunAsync(image, act)).TryGet(out IReadOnlyList<PlannedChange>? changes, out Error error))
            {
                return error;
            }

            if (isMeant(changes) is { } other)
            {
                return other;
            }

            Error? failed = await act(portsOn(new VersionCheckedMetadataLog(metadata, image.Version), quorum) with { Image = image });
            bool isOvertaken = failed is { Code: ErrorCode.PreconditionFailed } && metadata.Image.Version != image.Version;
            if (!isOvertaken || tries == MaxTries)
            {
                return failed;
            }
        }
    }

    private async ValueTask<Result<IReadOnlyList<PlannedChange>>> DryRunAsync(
        MetadataImage image,
        Func<AdminServices, ValueTask<Error?>> act
    )
    {
        DryRunMetadataLog copy = new(image);
        DryRunQuorum members = new(quorum);
        return await act(portsOn(copy, members)) is { } error
            ? error
            : (PlannedChange[])[.. members.Changes, .. ImageDifference.Between(image, copy.Image)];
    }
}
