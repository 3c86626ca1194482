using System.Diagnostics.Metrics;
using GoQueue.Broker;
using GoQueue.Core;
using GoQueue.Core.ObjectStores;
using GoQueue.Metadata;
using GoQueue.ObjectStores;
using GoQueue.Server.Runtime;
using GoQueue.Storage.Directories;

namespace GoQueue.Server.Hosting;

/// <summary>Opens the node's object store.</summary>
internal static class TieringComposition
{
    /// <summary>Returns null if no store is configured. An unavailable store does not prevent the node from starting.</summary>
    public static IObjectStore? Open(
        ObjectStoreOptions options,
        MetadataImage image,
        IServiceProvider services,
        Stack<Func<ValueTask>> closing
    )
    {
        if (options.Url is null)
        {
            return null;
        }

        // Once a topic is tiered, a missing directory is probably an unmounted share. Creating it would hide uploads from other nodes.
        if (
            StoreLocation.Parse(options.Url).Value is { Bucket: null } directory
            && !image.Topics.Any(static topic => topic.Settings.Tiered)
        )
        {
            TryCreate(directory.Path);
        }

        if (!ObjectStoreFactory.Open(options with { RequiresDirectory = true }).TryGet(out IObjectStore? store, out Error error))
        {
            throw new StartupException(ExitCodes.BadConfiguration, error.Detail);
        }

        closing.Push(() =>
        {
            (store as IDisposable)?.Dispose();
            return ValueTask.CompletedTask;
        });
        return new MeteredObjectStore(store, services.GetRequiredService<IMeterFactory>().Create(BrokerMetrics.MeterName));
    }

    private static void TryCreate(string path)
    {
        try
        {
            _ = new PhysicalLogDirectory(path);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // Every call to the store reports the missing directory.
        }
    }
}
