using GoQueue.Broker.Backups.Cuts;
using GoQueue.Core;
using GoQueue.Core.ObjectStores;
using GoQueue.ObjectStores;
using GoQueue.Server.Configuration;
using GoQueue.Server.Runtime;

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
}
