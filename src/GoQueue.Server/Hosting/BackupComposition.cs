using GoQueue.Broker.Backups.Cuts;
using GoQueue.Core;
using GoQueue.Core.ObjectStores;
using GoQueue.ObjectStores;
using GoQueue.Server.Configuration;
using GoQueue.Server.Hosting.DataDirectory;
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
            if (
                !LocationParameters.Apply(options.ObjectStore, url).TryGet(out ObjectStoreOptions? location, out Error error)
                || !ObjectStoreFactory.Open(location).TryGet(out IObjectStore? store, out error)
            )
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
            SharedOptions = () => [.. ListSharedOptions(options)],
        };
    }

    /// <summary>Completes a disaster recovery with the newest backup in the tiering store, if one is pending.</summary>
    public static async Task RecoverAsync(
        DataDirectoryClaim claim,
        ServerOptions options,
        ILogger logger,
        CancellationToken cancellationToken
    )
    {
        if (!RecoveryMarker.Exists(claim.Directory))
        {
            return;
        }

        IObjectStore? store = null;
        if (
            options.ObjectStore.Url is not null
            && !ObjectStoreFactory.Open(options.ObjectStore with { RequiresDirectory = true }).TryGet(out store, out Error error)
        )
        {
            throw new StartupException(ExitCodes.BadConfiguration, error.Detail);
        }

        using (store as IDisposable)
        {
            // Reading the logs blocks on disk I/O, and the listeners must stay responsive.
            await Task.Run(() => ClusterRecovery.CompleteAsync(claim, options.Broker, store, logger, cancellationToken), cancellationToken);
        }
    }

    /// <summary>Backups store these texts, so they must not change between releases.</summary>
    private static IEnumerable<string> ListSharedOptions(ServerOptions options)
    {
        bool hasSqs = options.Listeners.SqsPort is not null;
        bool hasAccessControl = options.Access.IsOn;
        (bool IsSet, string Text)[] plain =
        [
            (hasAccessControl, "auth.enabled"),
            (hasAccessControl && options.Access.Tokens is not null, "auth.jwt-issuer"),
            (options.Listeners.KafkaPort is not null, "kafka-port"),
            (hasSqs, "sqs-port"),
            (hasSqs, $"sqs.account={options.Sqs.Account}"),
        ];
        return plain
            .Where(static option => option.IsSet)
            .Select(static option => option.Text)
            .Concat(
                from secret in hasSqs ? options.SqsSecrets?.Current ?? [] : []
                select $"the secret in sqs.secret-file with the fingerprint {Convert.ToHexStringLower(secret.Mac("fingerprint"u8), 0, 6)}"
            );
    }
}
