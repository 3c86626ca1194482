using System.Text;
using GoQueue.Platform;

namespace GoQueue.Cli.Output;

/// <summary>Where a command reads and writes: data on <see cref="Output"/>, everything for people on <see cref="Error"/>.</summary>
internal sealed class CommandStreams : IDisposable
{
    // Big enough that a consumer of small messages makes one system call per few hundred of them.
    private const int OutputBufferBytes = 64 << 10;

    private TerminalStream? terminal;

    public required Stream Input { get; init; }

    /// <summary>Buffered; <see cref="Stream.Flush"/> after each result and whenever no more data is at hand.</summary>
    /// <remarks>On a terminal, control characters are replaced. A pipe or a file gets the bytes unchanged.</remarks>
    public required Stream Output
    {
        get => OutputIsTerminal ? terminal ??= new TerminalStream(field) : field;
        init;
    }

    /// <summary>Control characters are replaced.</summary>
    public required TextWriter Error
    {
        get;
        init => (UnfilteredError, field) = (value, new TerminalWriter(value));
    }

    /// <summary>Only for the progress display, which moves the cursor.</summary>
    public TextWriter UnfilteredError { get; private init; } = TextWriter.Null;

    /// <summary>The file descriptor of <see cref="Output"/>, or null if it has none.</summary>
    public int? OutputDescriptor { get; init; }

    public required bool InputIsTerminal { get; init; }

    public required bool OutputIsTerminal { get; init; }

    public required bool ErrorIsTerminal { get; init; }

    /// <summary>The streams of this process.</summary>
    public static CommandStreams OfProcess() =>
        new()
        {
            Input = Console.OpenStandardInput(),
            Output = new BufferedStream(
                NativeProcess.OutputDescriptor is { } descriptor ? new DescriptorStream(descriptor) : Console.OpenStandardOutput(),
                OutputBufferBytes
            ),
            OutputDescriptor = NativeProcess.OutputDescriptor,
            Error = new StreamWriter(Console.OpenStandardError(), new UTF8Encoding(encoderShouldEmitUTF8Identifier: false))
            {
                AutoFlush = true,
                NewLine = "\n",
            },
            InputIsTerminal = !Console.IsInputRedirected,
            OutputIsTerminal = !Console.IsOutputRedirected,
            ErrorIsTerminal = !Console.IsErrorRedirected,
        };

    /// <summary>Writes text to <see cref="Output"/> as UTF-8.</summary>
    public void WriteText(string text) => Output.Write(Encoding.UTF8.GetBytes(text));

    public void Dispose()
    {
        terminal?.Dispose();
        UnfilteredError.Dispose();
        Input.Dispose();
    }
}
