using System.CommandLine;
using System.Text;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;
using GoQueue.Platform;

namespace GoQueue.Cli.Dev;

/// <summary>
/// The hidden launcher between <c>goqueue dev</c> and the server on Linux. It creates its own process group, requests SIGTERM on parent
/// death (to avoid an orphaned server), prints <see cref="LaunchedLine"/> and execs the server.
/// <para>
/// Until that line is printed, the runtime's handler could swallow a SIGTERM. The parent therefore uses SIGKILL before the line, which is
/// safe because no server is running yet, and SIGTERM after it.
/// </para>
/// </summary>
internal static class ServerLauncher
{
    public const string CommandName = "__server";

    /// <summary>Printed just before exec. SIGTERM is effective from this point on.</summary>
    public const string LaunchedLine = """{"event":"launched"}""";

    public static void AddTo(CommandTree tree)
    {
        Argument<string[]> command = new("command") { Arity = ArgumentArity.OneOrMore };
        tree.Add(null, new Command(CommandName) { command }.Hide(), CommandText.None, session =>
            Task.FromResult(Become(session.Get(command)))
        );
    }

    private static ExitCode Become(string[] command)
    {
        if (!NativeProcess.TryBindToParent())
        {
            return ExitCode.Interrupted;
        }

        using (Stream output = Console.OpenStandardOutput())
        {
            output.Write(Encoding.ASCII.GetBytes(LaunchedLine + "\n"));
        }

        string reason = NativeProcess.Execute(command);
        throw CommandFailure.Refused($"cannot start {command[0]}: {reason}", "rebuild it, or set GOQUEUE_SERVER_EXE to another server");
    }
}
