using GoQueue.Core;
using GoQueue.Core.ObjectStores;
using GoQueue.Core.Tiering;

namespace GoQueue.Broker.Backups.Cuts;

/// <summary>
/// Resolves the URL in a request to a path in a configured store. No store is ever opened from a request, so a caller cannot choose a
/// host, a bucket or a directory.
/// </summary>
internal sealed class BackupLocations(BrokerEnvironment environment)
{
    /// <summary>The path in the tiering store that is reserved for one-off backups.</summary>
    public const string OneOffPath = "backups";

    public const int MaxUrlLength = 2048;

    private const int MaxPathLength = 200;

    private static readonly string[] Reserved = [RangeName.Root, Generation.Root, CutName.Root, BackupPart.Root];

    /// <summary>Errors: InvalidArgument, PreconditionFailed.</summary>
    /// <param name="url">Empty selects the tiering store.</param>
    public Result<BackupStore> Resolve(string url)
    {
        IObjectStore? own = environment.ObjectStore;
        if (own is not null && (url.Length == 0 || PathIn(own, url) is ""))
        {
            return new BackupStore(own, environment.Time) { IsTieringStore = true };
        }

        if (url.Length == 0)
        {
            return new Error(
                ErrorCode.PreconditionFailed,
                "tiering.url is not set, so the cluster has no continuous backup; set it on every node, or specify a URL"
            );
        }

        List<IObjectStore> roots = [.. environment.Backup?.Locations ?? []];
        if (own is not null)
        {
            roots.Add(new PrefixedStore(own, OneOffPath));
        }

        foreach (IObjectStore root in roots.OrderByDescending(static root => root.Url.Length))
        {
            if (PathIn(root, url) is { } path)
            {
                return Open(root, path);
            }
        }

        string choices =
            roots.Count == 0 ? string.Empty : $"use a URL below {string.Join(" or ", roots.Select(static root => root.Url))}, or ";
        return new Error(
            ErrorCode.InvalidArgument,
            $"the URL is not in a configured backup location; {choices}add it to the option backup.locations of every node"
        );
    }

    /// <summary>Returns whether a key is in one of the directories that backups use.</summary>
    public static bool IsReserved(string key) => Array.Exists(Reserved, root => key.StartsWith(root, StringComparison.Ordinal));

    private Result<BackupStore> Open(IObjectStore root, string path)
    {
        bool isReserved = Array.Exists(Reserved, name => $"/{path}/".Contains($"/{name}", StringComparison.OrdinalIgnoreCase));
        return path.Length == 0 ? new BackupStore(root, environment.Time)
            : path.Length <= MaxPathLength && ObjectKey.Validate(path) is null && !isReserved
                ? new BackupStore(new PrefixedStore(root, path), environment.Time)
            : new Error(
                ErrorCode.InvalidArgument,
                $"the path below {root.Url} may have at most {MaxPathLength} ASCII letters, digits, '-', '_', '.' and '/'; "
                    + "no name in it may be empty, start with a dot, or be data, generations, cuts or parts"
            );
    }

    /// <summary>Returns null if the URL is outside the store.</summary>
    private static string? PathIn(IObjectStore store, string url)
    {
        (string root, string wanted) = (Normalize(store.Url), Normalize(url));
        return wanted == root ? string.Empty
            : wanted.StartsWith(root + '/', StringComparison.Ordinal) ? wanted[(root.Length + 1)..]
            : null;
    }

    private static string Normalize(string url)
    {
        string text = Uri.UnescapeDataString(url.Trim()).TrimEnd('/');
        int scheme = Math.Max(0, text.IndexOf(':', StringComparison.Ordinal));
        return text.StartsWith('/') ? "FILE://" + text : text[..scheme].ToUpperInvariant() + text[scheme..];
    }
}
