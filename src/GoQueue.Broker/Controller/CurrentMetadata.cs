using GoQueue.Core;
using GoQueue.Metadata;

namespace GoQueue.Broker.Controller;

/// <summary>Making sure that this node knows what others know already.</summary>
internal static class CurrentMetadata
{
    /// <summary>Returns when the image here shows everything that was decided before the call; else why nobody can say (MetadataUnavailable: nothing was done).</summary>
    public static async ValueTask<Error?> CatchUpAsync(this BrokerEnvironment environment, CancellationToken cancellationToken)
    {
        if (environment.Quorum is null)
        {
            return null; // a log of this node alone is always current
        }

        Result<long> read = await environment.Quorum.ReadIndexAsync(cancellationToken);
        return read.IsOk ? null : new Error(ErrorCode.MetadataUnavailable,
            $"this node cannot verify that its metadata is current: {read.Error.Detail}");
    }

    /// <summary>The image once it is at least of this version; the newest there is when that takes longer.</summary>
    public static async ValueTask<MetadataImage> ReachAsync(this IMetadataLog metadata, long version, TimeSpan atMost, TimeProvider time, CancellationToken cancellationToken)
    {
        await metadata.TryReachAsync(version, atMost, time, cancellationToken);
        return metadata.Image;
    }

    /// <summary>Waits for an image of this version, or for the time. False when this node is being closed: there will be none, and nothing is to be waited for.</summary>
    public static async ValueTask<bool> TryReachAsync(this IMetadataLog metadata, long version, TimeSpan atMost, TimeProvider time, CancellationToken cancellationToken)
    {
        MetadataImage image = metadata.Image;
        if (image.Version >= version)
        {
            return true;
        }

        using CancellationTokenSource patience = new(atMost, time);
        using CancellationTokenSource either = CancellationTokenSource.CreateLinkedTokenSource(patience.Token, cancellationToken);
        try
        {
            while (image.Version < version)
            {
                image = await metadata.WaitForChangeAsync(image.Version, either.Token);
            }
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            // What is known has to do.
        }
        catch (ObjectDisposedException)
        {
            return false;
        }

        return true;
    }
}
