using System.Diagnostics;

namespace GoQueue.Platform;

/// <summary>
/// Stops a child process through its standard input, on any system. Each byte is a stop request, like SIGTERM. The end of the input
/// means that the parent has exited, because the system closes the pipe even if the parent is killed.
/// </summary>
public static class StopPipe
{
    /// <summary>If this environment variable is set, the child calls <see cref="Listen"/>.</summary>
    public const string Variable = "GOQUEUE_CLI_STOP_PIPE";

    /// <summary>Prepares the start of a child. The parent must keep the child's standard input open.</summary>
    public static void Enable(ProcessStartInfo start)
    {
        start.Environment[Variable] = "1";
        start.RedirectStandardInput = true;
        start.CreateNoWindow = true; // Windows kills every process of a console whose window is closed.
    }

    public static bool IsEnabled(ProcessStartInfo start) => start.Environment.ContainsKey(Variable);

    public static void RequestStop(Process child)
    {
        try
        {
            child.StandardInput.BaseStream.WriteByte((byte)'\n');
            child.StandardInput.BaseStream.Flush();
        }
        catch (IOException)
        {
            // The child has already exited.
        }
    }

    /// <summary>Reads standard input on a background thread, which invokes the callbacks.</summary>
    public static void Listen(Action onRequest, Action onParentExit)
    {
        new Thread(Read) { IsBackground = true, Name = "stop pipe" }.Start();

        void Read()
        {
            using Stream input = Console.OpenStandardInput();
            while (input.ReadByte() >= 0)
            {
                onRequest();
            }

            onParentExit();
        }
    }
}
