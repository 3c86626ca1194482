using GoQueue.Cli.Backups;
using GoQueue.Cli.Failures;

namespace GoQueue.Cli.Snapshots;

/// <summary>The directory of a new snapshot. Disposal removes an incomplete snapshot, so that the same command can be run again.</summary>
internal sealed class SnapshotDirectory : IDisposable
{
    private readonly HashSet<string> topics = new(StringComparer.Ordinal);

    /// <exception cref="CommandFailure">The directory is not empty.</exception>
    public SnapshotDirectory(string root)
    {
        if (Directory.Exists(root) && Directory.EnumerateFileSystemEntries(root).Any())
        {
            throw CommandFailure.Usage($"{root} is not empty", "specify a new or empty directory");
        }

        Root = root;
    }

    public string Root { get; }

    /// <summary>Creates a topic's directory if it does not exist.</summary>
    public void Add(string topic)
    {
        PrivateFiles.CreateDirectory(SnapshotTopic.DirectoryOf(Root, topic));
        topics.Add(topic);
    }

    public void Dispose()
    {
        if (File.Exists(Path.Combine(Root, SnapshotManifest.FileName)))
        {
            return;
        }

        // The topics of a tenant share one top-level directory.
        foreach (string path in topics.Select(topic => SnapshotTopic.DirectoryOf(Root, topic.Split('/')[0])).Where(Directory.Exists))
        {
            Directory.Delete(path, recursive: true);
        }
    }
}
