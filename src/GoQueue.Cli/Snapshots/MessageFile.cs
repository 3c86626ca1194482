using System.IO.Compression;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using GoQueue.Cli.Backups;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Output;
using GoQueue.Cli.Produce;

namespace GoQueue.Cli.Snapshots;

/// <summary>A compressed file with a message a line.</summary>
internal sealed class MessageFile : IDisposable
{
    /// <summary>The property that holds the message when a line also has metadata.</summary>
    public const string Inner = "message";

    private readonly FileStream file;
    private readonly StreamWriter lines;

    public MessageFile(string path)
    {
        file = PrivateFiles.OpenWrite(path, FileMode.Create);
        lines = new StreamWriter(
            new GZipStream(file, CompressionLevel.Fastest, leaveOpen: true),
            new UTF8Encoding(encoderShouldEmitUTF8Identifier: false),
            64 << 10
        );
    }

    public long Count { get; private set; }

    public void Add(JsonObject message)
    {
        lines.WriteLine(message.ToJsonString(ResultWriter.OneLine));
        Count++;
    }

    /// <summary>Finishes and fsyncs the file.</summary>
    public void Dispose()
    {
        lines.Dispose(); // also disposes the gzip stream
        file.Flush(flushToDisk: true);
        file.Dispose();
    }

    /// <summary>The messages, each with the offset that it had.</summary>
    /// <exception cref="CommandFailure">The file is corrupt or has an unexpected number of messages.</exception>
    public static async IAsyncEnumerable<SavedMessage> ReadAsync(
        string path,
        long expected,
        DateTimeOffset now,
        [EnumeratorCancellation] CancellationToken cancel
    )
    {
        long count = 0;
        await using FileStream file = Open(path);
        await using GZipStream unpacked = new(file, CompressionMode.Decompress);
        using StreamReader lines = new(unpacked, Encoding.UTF8);
        while (await NextAsync(lines, path, cancel) is { } line)
        {
            count++;
            yield return Parse(line, $"line {count} of {path}", now);
        }

        if (count != expected)
        {
            throw Damaged(path, $"it contains {count} messages instead of {expected}", null);
        }
    }

    private static FileStream Open(string path)
    {
        try
        {
            return File.OpenRead(path);
        }
        catch (Exception wrong) when (wrong is IOException or UnauthorizedAccessException)
        {
            throw Damaged(path, wrong.Message, wrong);
        }
    }

    private static async Task<string?> NextAsync(StreamReader lines, string path, CancellationToken cancel)
    {
        try
        {
            return await lines.ReadLineAsync(cancel);
        }
        catch (Exception wrong) when (wrong is InvalidDataException or IOException)
        {
            throw Damaged(path, wrong.Message, wrong);
        }
    }

    private static SavedMessage Parse(string line, string origin, DateTimeOffset now)
    {
        try
        {
            using JsonDocument document = JsonDocument.Parse(line);
            JsonElement message = document.RootElement.TryGetProperty(Inner, out JsonElement inner) ? inner : document.RootElement;
            JsonElement about = inner.ValueKind == JsonValueKind.Object ? document.RootElement.Clone() : default;
            OutgoingMessage saved = JsonMessage.Read(message, origin, now);
            saved = saved with { Headers = CopiedHeaders.Of(saved.Headers ?? []) };
            return new SavedMessage(saved, message.GetProperty("offset").GetInt64(), about);
        }
        catch (Exception wrong) when (wrong is JsonException or KeyNotFoundException or InvalidOperationException or FormatException)
        {
            throw Damaged(origin, wrong.Message, wrong);
        }
    }

    public static CommandFailure Damaged(string what, string reason, Exception? cause) =>
        new(
            ExitCode.Refused,
            $"{what} is corrupt: {reason}",
            "restore another snapshot, or select only the intact topics with --topic",
            cause
        );
}

/// <param name="Offset">The original offset.</param>
/// <param name="About">The enclosing JSON object, if the line also has metadata.</param>
internal readonly record struct SavedMessage(OutgoingMessage Message, long Offset, JsonElement About);
