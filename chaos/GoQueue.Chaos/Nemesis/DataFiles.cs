using GoQueue.Chaos.Machine;
using GoQueue.Harness;
using GoQueue.Harness.Clusters;

namespace GoQueue.Chaos.Nemesis;

/// <summary>Finds the files of a data directory by kind (docs/internals/formats/data-directory.md, segment.md, raft-log.md).</summary>
internal static class DataFiles
{
    private const int HeaderBytes = 61;
    private const int SegmentHeaderBytes = 4096;
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(15);

    public static string[] Of(string data, CorruptionTarget sort)
    {
        string metadata = Path.Combine(data, "metadata");
        string partitions = Path.Combine(data, "partitions");
        return sort switch
        {
            CorruptionTarget.Segments => Files(partitions, "*.log"),
            CorruptionTarget.Indexes => [.. Files(partitions, "*.index"), .. Files(partitions, "*.timeindex")],
            CorruptionTarget.Checkpoints =>
            [
                .. Files(partitions, "checkpoint"),
                .. Files(partitions, "leader-epochs"),
                .. Files(partitions, "*.state"),
                .. Files(partitions, "clean"),
            ],
            CorruptionTarget.RaftLog => Files(metadata, "*.log"),
            CorruptionTarget.Vote => Files(metadata, "raft-state"),
            CorruptionTarget.Journal => [.. Files(Path.Combine(data, "journal"), "*").Except(Of(data, CorruptionTarget.Manifest))],
            CorruptionTarget.Manifest => Files(Path.Combine(data, "journal"), "manifest*"),
            CorruptionTarget.Inventory => Files(data, "inventory"),
            _ => Files(metadata, "snapshot-*"),
        };
    }

    /// <summary>Waits until a data directory has a non-empty file of the given kind.</summary>
    /// <exception cref="NoFaultTargetException">No such file appeared in time.</exception>
    public static async Task AreThereAsync(string data, CorruptionTarget sort, CancellationToken cancellationToken)
    {
        try
        {
            await Wait.UntilAsync($"there are {sort}", WaitTimeout, () => Task.FromResult(Of(data, sort).Any(IsUsed)), cancellationToken);
        }
        catch (HarnessException)
        {
            throw new NoFaultTargetException($"{data} held no {sort} for {WaitTimeout.TotalSeconds:0} s");
        }
    }

    /// <summary>Copies the data directory of a running node, which is paused meanwhile.</summary>
    public static async Task CopyAsync(Node node, string copy, CancellationToken cancellationToken)
    {
        node.Pause();
        try
        {
            await Processes.CheckStoppedAsync(node.ProcessId, cancellationToken);
            await Tool.RunAsync("cp", "-a", "-T", "--sparse=always", node.Data, copy);
        }
        finally
        {
            node.Resume();
        }
    }

    /// <summary>Returns whether the file exists and holds data. A segment without a batch counts as empty.</summary>
    public static bool IsUsed(string file)
    {
        try
        {
            return new FileInfo(file).Length > 0 && UsedBytes(file) > (Path.GetExtension(file) == ".log" ? SegmentHeaderBytes : 0);
        }
        catch (IOException)
        {
            return false; // the file was just deleted
        }
    }

    /// <summary>
    /// Returns the used length of a file. An active segment is longer than its data, and corrupting the unused tail would have no effect.
    /// </summary>
    public static long UsedBytes(string file)
    {
        if (Path.GetExtension(file) != ".log")
        {
            return long.MaxValue;
        }

        using FileStream stream = new(file, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        byte[] header = new byte[HeaderBytes];
        long at = SegmentHeaderBytes;
        while (at + HeaderBytes <= stream.Length)
        {
            stream.Position = at;
            stream.ReadExactly(header);
            int size = System.Buffers.Binary.BinaryPrimitives.ReadInt32BigEndian(header.AsSpan(8)) + 12;
            if (header[16] != 2 || size < HeaderBytes)
            {
                break;
            }

            at += size;
        }

        return Math.Min(at, stream.Length);
    }

    /// <summary>Lists matching files, excluding quarantined replicas, which the broker no longer reads.</summary>
    private static string[] Files(string folder, string pattern) =>
        Directory.Exists(folder)
            ?
            [
                .. Directory
                    .GetFiles(folder, pattern, SearchOption.AllDirectories)
                    .Where(static file => !file.Contains(".damaged/", StringComparison.Ordinal))
                    .Order(StringComparer.Ordinal),
            ]
            : [];
}
