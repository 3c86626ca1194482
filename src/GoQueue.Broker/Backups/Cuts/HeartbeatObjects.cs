using System.Globalization;
using GoQueue.Core;
using GoQueue.Core.ObjectStores;

namespace GoQueue.Broker.Backups.Cuts;

/// <summary>
/// Stores each heartbeat under a new key, because stores limit or forbid the rewrites of one key. The numbers in the keys decrease, so a
/// short listing finds the newest heartbeat even if the store forbids deletions. Throws <see cref="BackupException"/>.
/// </summary>
internal sealed class HeartbeatObjects(BackupStore store, Generation owner, CancellationToken cancellationToken)
{
    public const string Root = "heartbeats/";

    private const int ListedKeys = 8;

    private string Prefix => $"{Root}{owner}/";

    /// <summary>The claim has the first heartbeat, and all heartbeats below format level 4.</summary>
    public async Task<Heartbeat?> ReadAsync()
    {
        StoredObject[] listed = await store.ListPageAsync(Prefix, null, 1, cancellationToken);
        string key = listed is [var newest, ..] ? newest.Key : Generation.Root + owner;
        (byte[]? content, _) = await store.InspectAsync(key, Heartbeat.MaxBytes, static _ => true, cancellationToken);
        return Heartbeat.Read(content);
    }

    /// <summary>Keeps the previous heartbeat for a reader that has just listed it. Needs format level 4.</summary>
    public async Task WriteAsync(byte[] heartbeat)
    {
        StoredObject[] listed = await store.ListPageAsync(Prefix, null, ListedKeys, cancellationToken);
        long number =
            listed is [var newest, ..] && long.TryParse(newest.Key[Prefix.Length..], CultureInfo.InvariantCulture, out long last)
                ? last - 1
                : CutName.MaxNumber;
        await store.PutAsync(FormattableString.Invariant($"{Prefix}{number:D12}"), heartbeat, cancellationToken);
        foreach (StoredObject old in listed.Skip(1))
        {
            if (await store.Objects.DeleteAsync(old.Key, cancellationToken) is { Code: not ErrorCode.None })
            {
                return; // the next heartbeat retries
            }
        }
    }
}
