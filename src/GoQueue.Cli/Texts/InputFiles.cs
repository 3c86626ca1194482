using System.Runtime.CompilerServices;
using System.Text;
using GoQueue.Cli.Failures;

namespace GoQueue.Cli.Texts;

/// <summary>The files that a command reads, or standard input: whole, as text, or line by line.</summary>
/// <param name="paths"><c>-</c> is standard input; so is an empty list.</param>
/// <param name="standardInput">Read at most once.</param>
internal sealed class InputFiles(IReadOnlyList<string> paths, Stream standardInput)
{
    private const string StandardInput = "-";

    // Larger than any message a server may be configured to take (64 MiB batches).
    private const int MaxMessageBytes = 64 << 20;

    /// <summary>Take lines byte for byte instead of as text.</summary>
    public bool IsRaw { get; init; }

    /// <summary>The encoding that the user names; null for none.</summary>
    public Encoding? Encoding { get; init; }

    /// <summary>What lines end with.</summary>
    public byte Delimiter { get; init; } = (byte)'\n';

    public IReadOnlyList<string> Paths => paths.Count == 0 ? [StandardInput] : paths;

    /// <summary>
    /// Whether everything can be read a second time. A pipe, like that of <c>--file &lt;(command)</c>, cannot: it has no length, or no file
    /// behind its link.
    /// </summary>
    public bool AreRepeatable =>
        Paths.All(path =>
            path is not StandardInput
            && (File.ResolveLinkTarget(path, returnFinalTarget: true) ?? new FileInfo(path)) is FileInfo { Exists: true, Length: > 0 }
        );

    /// <summary>Formats a file location for error messages.</summary>
    public static string FormatLocation(string path, long line) => path is StandardInput ? $"line {line}" : $"{path}, line {line}";

    public static string NameOf(string path) => path is StandardInput ? "standard input" : path;

    /// <exception cref="CommandFailure">A file is missing or is a directory. This is checked before any file is processed.</exception>
    public InputFiles Check()
    {
        foreach (string path in paths.Where(path => path is not StandardInput && !File.Exists(path)))
        {
            throw Directory.Exists(path)
                ? CommandFailure.Refused(
                    $"cannot read {path}: it is a directory",
                    $"specify the files in it, for example {Path.Combine(path, "*")}"
                )
                : CommandFailure.Refused($"cannot read {path}: no such file", "check the path");
        }

        return this;
    }

    /// <summary>The bytes as they are.</summary>
    /// <exception cref="CommandFailure">It cannot be read.</exception>
    public Stream Open(string path)
    {
        if (path is StandardInput)
        {
            return standardInput;
        }

        try
        {
            return new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite, bufferSize: 0, FileOptions.SequentialScan);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw CommandFailure.Refused($"cannot read {path}: {e.Message}", "check the path and its permissions", e);
        }
    }

    /// <summary>A whole file, byte for byte; valid until the next one is read.</summary>
    public async Task<ReadOnlyMemory<byte>> ReadWholeAsync(string path, CancellationToken cancel)
    {
        using MemoryStream content = new();
        await using Stream file = Open(path);
        byte[] chunk = new byte[64 << 10];
        for (int read = 1; read > 0; )
        {
            read = await file.ReadAsync(chunk, cancel).AsTask().WaitAsync(cancel);
            content.Write(chunk, 0, read);
            if (content.Length > MaxMessageBytes)
            {
                throw CommandFailure.Refused(
                    $"{path} is larger than {MaxMessageBytes} bytes",
                    "this exceeds the maximum message size; split the file, or send each line as a message with --lines"
                );
            }
        }

        return content.GetBuffer().AsMemory(0, (int)content.Length);
    }

    /// <summary>Reads a whole file and converts it to UTF-8.</summary>
    /// <param name="path"><c>-</c> or null for standard input.</param>
    /// <exception cref="CommandFailure">The file is unreadable or is not valid text.</exception>
    public static async Task<ReadOnlyMemory<byte>> ReadTextAsync(string? path, Stream standardInput, CancellationToken cancel)
    {
        path ??= StandardInput;
        await using Stream file = new InputFiles([path], standardInput).Check().Open(path);
        using MemoryStream text = new();
        await new TextStream(file, NameOf(path)).CopyToAsync(text, cancel).WaitAsync(cancel);
        return text.GetBuffer().AsMemory(0, (int)text.Length);
    }

    /// <summary>The lines of all files. Each is valid until the next is asked for.</summary>
    public async IAsyncEnumerable<InputLine> ReadLinesAsync([EnumeratorCancellation] CancellationToken cancel)
    {
        foreach (string path in Paths)
        {
            await using Stream file = Open(path);
            DelimitedReader reader = new(IsRaw ? file : new TextStream(file, NameOf(path), Encoding), Delimiter, MaxMessageBytes);
            while (await reader.ReadAsync(cancel))
            {
                yield return new InputLine(reader.Current, path, reader.Number);
            }
        }
    }
}

/// <summary>One line without its end.</summary>
/// <param name="Bytes">UTF-8, or anything when the files are read raw.</param>
/// <param name="Number">From 1.</param>
internal readonly record struct InputLine(ReadOnlyMemory<byte> Bytes, string Path, long Number)
{
    /// <summary>Returns the line's location for error messages.</summary>
    public override string ToString() => InputFiles.FormatLocation(Path, Number);
}
