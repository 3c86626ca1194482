using GoQueue.Broker;
using GoQueue.Broker.Backups.Cuts;
using GoQueue.Core;
using GoQueue.Core.ObjectStores;
using GoQueue.Metadata;
using GoQueue.ObjectStores;
using GoQueue.Server.Configuration;
using GoQueue.Server.Runtime;
using GoQueue.Storage.Directories;

namespace GoQueue.Server.Hosting;

/// <summary>Opens the configured backup locations without contacting them.</summary>
internal static class BackupComposition
{
    public static BackupOptions Open(ServerOptions options, Stack<Func<ValueTask>> closing)
    {
        List<IObjectStore> locations = [];
        foreach (string url in options.BackupUrls)
        {
            if (!ObjectStoreFactory.Open(options.ObjectStore with { Url = url }).TryGet(out IObjectStore? store, out Error error))
            {
                throw new StartupException(ExitCodes.BadConfiguration, error.Detail);
            }

            locations.Add(store);
            closing.Push(() =>
            {
                (store as IDisposable)?.Dispose();
                return ValueTask.CompletedTask;
            });
        }

        return options.Backup with
        {
            Locations = locations,
        };
    }

    /// <summary>Completes a disaster recovery with the newest backup in the tiering store, if one is pending.</summary>
    public static async Task RecoverAsync(
        ServerOptions options,
        BrokerEnvironment environment,
        MetadataImage image,
        ILogDirectory data,
        CancellationToken cancellationToken
    )
    {
        if (await new StoreRecovery(options.Broker, environment, image, data).RunAsync(cancellationToken) is { } error)
        {
            throw new StartupException(ExitCodes.BadConfiguration, error.Detail);
        }
    }
}
