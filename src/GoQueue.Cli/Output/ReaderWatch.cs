using GoQueue.Platform;

namespace GoQueue.Cli.Output;

/// <summary>
/// Notices that the reader of standard output has gone while there is nothing to write, as <c>tail -f</c> does: <c>consume --follow | head
/// -n 1</c> ends with the first message and not with the one after it.
/// </summary>
internal sealed class ReaderWatch
{
    private volatile bool isGone;

    private ReaderWatch() { }

    /// <param name="streams">Watched when standard output is a pipe of this process.</param>
    /// <param name="reading">Cancelled when its reader has gone.</param>
    public static ReaderWatch Start(CommandStreams streams, CancellationTokenSource reading)
    {
        ReaderWatch watch = new();
        if (streams is { OutputDescriptor: { } descriptor, OutputIsTerminal: false })
        {
            new Thread(() => watch.Wait(descriptor, reading)) { IsBackground = true, Name = "reader of standard output" }.Start();
        }

        return watch;
    }

    /// <exception cref="BrokenPipeException">The reader has gone.</exception>
    public void ThrowIfGone()
    {
        if (isGone)
        {
            throw new BrokenPipeException();
        }
    }

    private void Wait(int descriptor, CancellationTokenSource reading)
    {
        if (!NativeProcess.WaitForReaderGone(descriptor))
        {
            return;
        }

        isGone = true;
        try
        {
            reading.Cancel();
        }
        catch (ObjectDisposedException)
        {
            // The command has ended in the same moment.
        }
    }
}
