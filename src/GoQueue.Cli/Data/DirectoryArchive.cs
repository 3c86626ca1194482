using System.Formats.Tar;
using System.IO.Pipelines;
using GoQueue.Cli.Failures;

namespace GoQueue.Cli.Data;

/// <summary>Streams files as a tar archive, because the container image has no tar program.</summary>
internal static class DirectoryArchive
{
    /// <summary>Writes the entries with their contents. A failure omits the end marker, so that a reader rejects the archive.</summary>
    public static async Task WriteAsync(IEnumerable<FileSystemInfo> entries, Stream output, CancellationToken cancel)
    {
#pragma warning disable CA2000 // disposal only writes the end marker
        TarWriter archive = new(output, leaveOpen: true);
#pragma warning restore CA2000

        // The output can be one of the files. It is empty when they are listed, and reading it would never end.
        foreach ((string name, string path, bool isEmpty) in List(string.Empty, entries).ToArray())
        {
            await (
                isEmpty
                    ? archive.WriteEntryAsync(new PaxTarEntry(TarEntryType.RegularFile, name), cancel)
                    : archive.WriteEntryAsync(path, name, cancel)
            );
        }

        await archive.DisposeAsync();
        await output.FlushAsync(cancel);
    }

    /// <exception cref="CommandFailure">The archive is empty, truncated or invalid.</exception>
    public static async Task ExtractAsync(Stream input, string directory, CancellationToken cancel)
    {
        const string Hint = "pass a complete, uncompressed tar archive, and run kubectl exec with -i";
        try
        {
            // The reader requires the end marker only in a stream that cannot seek.
            await using Stream forward = PipeReader.Create(input, new StreamPipeReaderOptions(bufferSize: 64 << 10)).AsStream();
            await TarFile.ExtractToDirectoryAsync(forward, directory, overwriteFiles: false, cancel).WaitAsync(cancel);
        }
        catch (Exception invalid) when (invalid is InvalidDataException or EndOfStreamException or FormatException)
        {
            throw CommandFailure.Refused($"the archive is truncated or invalid: {invalid.Message}", Hint, invalid);
        }

        if (!Directory.EnumerateFileSystemEntries(directory).Any())
        {
            throw CommandFailure.Refused("the archive is empty", Hint);
        }
    }

    private static IEnumerable<(string Name, string Path, bool IsEmpty)> List(string prefix, IEnumerable<FileSystemInfo> entries) =>
        entries.SelectMany(entry =>
            List($"{prefix}{entry.Name}/", entry is DirectoryInfo { LinkTarget: null } directory ? directory.GetFileSystemInfos() : [])
                .Prepend((prefix + entry.Name, entry.FullName, entry is FileInfo { LinkTarget: null, Length: 0 }))
        );
}
