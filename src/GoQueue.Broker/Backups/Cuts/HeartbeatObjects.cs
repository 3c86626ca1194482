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

    /// <summary>A reader may have just listed the previous heartbeat. A store also looks ahead for the key after the listed one.</summary>
    private const int KeptKeys = 2;

    private string Prefix => $"{Root}{owner}/";

    /// <summary>The claim has the first heartbeat, and all heartbeats below format level 4.</summary>
    public async Task<Heartbeat?> ReadAsync()
    {
        StoredObject[] listed = await store.ListPageAsync(Prefix, null, 1, cancellationToken);
        string key = listed is [var newest, ..] ? newest.Key : Generation.Root + owner;
        (byte[]? content, _) = await store.InspectAsync(key, Heartbeat.MaxBytes, static _ => true, cancellationToken);
        return Heartbeat.Read(content);
    }

    /// <summary>Returns whether old heartbeats may remain. Needs format level 4.</summary>
    /// <param name="tidies">Whether to look for such heartbeats. A versioned bucket then walks over all deleted ones.</param>
    public async Task<bool> WriteAsync(byte[] heartbeat, bool tidies = false)
    {
        StoredObject[] listed = await store.ListPageAsync(Prefix, null, tidies ? ListedKeys : 1, cancellationToken);
        long number =
            listed is [var newest, ..] && long.TryParse(newest.Key[Prefix.Length..], CultureInfo.InvariantCulture, out long last)
                ? last - 1
                : CutName.MaxNumber;
        await store.PutAsync(KeyOf(number), heartbeat, cancellationToken);
        IEnumerable<string> old =
            tidies ? listed.Skip(KeptKeys - 1).Select(static one => one.Key)
            : number + KeptKeys <= CutName.MaxNumber ? [KeyOf(number + KeptKeys)]
            : [];
        foreach (string key in old)
        {
            if (await store.Objects.DeleteAsync(key, cancellationToken) is { Code: not ErrorCode.None })
            {
                return true;
            }
        }

        return listed.Length == ListedKeys;
    }

    private string KeyOf(long number) => FormattableString.Invariant($"{Prefix}{number:D12}");
}
