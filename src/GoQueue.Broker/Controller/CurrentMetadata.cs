using GoQueue.Core;
using GoQueue.Metadata;

namespace GoQueue.Broker.Controller;

/// <summary>Helpers that wait for the local metadata to catch up.</summary>
internal static class CurrentMetadata
{
    /// <summary>
    /// Waits until the local image includes everything committed before the call. Returns MetadataUnavailable, with no side effects, if
    /// that cannot be confirmed.
    /// </summary>
    public static async ValueTask<Error?> CatchUpAsync(this BrokerEnvironment environment, CancellationToken cancellationToken)
    {
        if (environment.Quorum is null)
        {
            return null; // a standalone log is always current
        }

        Result<long> read = await environment.Quorum.ReadIndexAsync(cancellationToken);
        return read.IsOk
            ? null
            : new Error(ErrorCode.MetadataUnavailable, $"this node cannot verify that its metadata is current: {read.Error.Detail}");
    }

    /// <summary>Waits for the given version and returns the latest image, even on timeout.</summary>
    public static async ValueTask<MetadataImage> ReachAsync(
        this IMetadataLog metadata,
        long version,
        TimeSpan atMost,
        TimeProvider time,
        CancellationToken cancellationToken
    )
    {
        await metadata.TryReachAsync(version, atMost, time, cancellationToken);
        return metadata.Image;
    }

    /// <summary>
    /// Waits for the given version or the timeout. Returns false only if the node is closing, so that further waiting is pointless.
    /// </summary>
    public static async ValueTask<bool> TryReachAsync(
        this IMetadataLog metadata,
        long version,
        TimeSpan atMost,
        TimeProvider time,
        CancellationToken cancellationToken
    )
    {
        MetadataImage image = metadata.Image;
        if (image.Version >= version)
        {
            return true;
        }

        using CancellationTokenSource timeout = new(atMost, time);
        using CancellationTokenSource either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        try
        {
            while (image.Version < version)
            {
                image = await metadata.WaitForChangeAsync(image.Version, either.Token);
            }
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            // Timed out; continue with the current image.
        }
        catch (ObjectDisposedException)
        {
            return false;
        }

        return true;
    }
}
