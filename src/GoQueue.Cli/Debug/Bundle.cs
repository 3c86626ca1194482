using System.IO.Compression;
using System.Text;
using System.Text.Json.Nodes;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Output;
using GoQueue.Platform;

namespace GoQueue.Cli.Debug;

/// <summary>A zip archive of text files that only its owner can read. It gets its final name once it is complete.</summary>
internal sealed class Bundle : IDisposable
{
    private readonly string path;
    private readonly string? partial;
    private readonly DateTimeOffset now;
    private readonly ZipArchive archive;

    private Bundle(string path, string? partial, Stream file, DateTimeOffset now)
    {
        this.path = path;
        this.partial = partial;
        this.now = now;
        archive = new ZipArchive(file, ZipArchiveMode.Create, leaveOpen: partial is null);
    }

    /// <exception cref="CommandFailure">The path already exists.</exception>
    public static Bundle Create(string path, CommandStreams streams, DateTimeOffset now)
    {
        if (path == StandardStream.Name)
        {
            return new Bundle(path, null, streams.BinaryOutput(), now);
        }

        if (File.Exists(path) || Directory.Exists(path))
        {
            throw CommandFailure.Refused($"{path} already exists", "specify another path with --file");
        }

        FileStreamOptions options = new() { Mode = FileMode.Create, Access = FileAccess.Write };
        options.SetCreateMode(FilePermissions.OwnerOnly);
        string partial = path + ".part";
        return new Bundle(path, partial, new FileStream(partial, options), now);
    }

    public void Add(string name, JsonNode document) => Add(name, document.ToJsonString(ResultWriter.Indented) + "\n");

    public void Add(string name, string text)
    {
        ZipArchiveEntry entry = archive.CreateEntry(name, CompressionLevel.Optimal);
        entry.LastWriteTime = now;
        using Stream content = entry.Open();
        content.Write(Encoding.UTF8.GetBytes(text));
    }

    /// <summary>Closes the archive and gives it its final name.</summary>
    public void Complete()
    {
        archive.Dispose();
        if (partial is not null)
        {
            File.Move(partial, path);
        }
    }

    public void Dispose()
    {
        archive.Dispose();
        if (partial is not null)
        {
            File.Delete(partial); // removes an incomplete archive
        }
    }
}
