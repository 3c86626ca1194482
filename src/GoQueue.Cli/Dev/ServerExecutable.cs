using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.InteropServices;
using GoQueue.Cli.Failures;
using GoQueue.Platform;

namespace GoQueue.Cli.Dev;

/// <summary>
/// The goqueue-server program that <c>goqueue dev</c> starts: the one beside goqueue, or the one named by <c>GOQUEUE_SERVER_EXE</c>.
/// </summary>
internal sealed record ServerExecutable(string Path)
{
    /// <exception cref="CommandFailure">The executable was not found.</exception>
    public static ServerExecutable Find(string baseDirectory, Func<string, string?> variable)
    {
        if (variable("GOQUEUE_SERVER_EXE") is { Length: > 0 } named)
        {
            return File.Exists(named)
                ? new ServerExecutable(System.IO.Path.GetFullPath(named))
                : throw CommandFailure.Refused(
                    $"GOQUEUE_SERVER_EXE is set to {named}, which does not exist",
                    "correct it, or unset it to use the goqueue-server next to goqueue"
                );
        }

        foreach (string candidate in new[] { "goqueue-server" + NativeProcess.ExecutableSuffix, "goqueue-server.dll" })
        {
            string path = System.IO.Path.Combine(baseDirectory, candidate);
            if (File.Exists(path))
            {
                return new ServerExecutable(path);
            }
        }

        throw CommandFailure.Refused(
            $"goqueue-server was not found next to goqueue in {baseDirectory}",
            "build both with `make build` and run bin/goqueue, or set GOQUEUE_SERVER_EXE to the server's path"
        );
    }

    /// <summary>
    /// Returns start information that runs the server through <see cref="ServerLauncher"/> on Linux, and with a <see cref="StopPipe"/>
    /// elsewhere. Only goqueue then reacts to Ctrl-C, and forwards it once; a second signal would make the server skip its graceful shutdown.
    /// </summary>
    public ProcessStartInfo Start(IEnumerable<string> arguments) => Start(arguments, NativeProcess.CanBindToParent);

    internal ProcessStartInfo Start(IEnumerable<string> arguments, bool usesLauncher)
    {
        bool isLibrary = Path.EndsWith(".dll", StringComparison.OrdinalIgnoreCase);
        string[] server = isLibrary ? [DotnetHost(), Path] : [Path];
        string[] command = usesLauncher ? [.. OwnCommand(), ServerLauncher.CommandName, "--", .. server] : server;
        ProcessStartInfo start = new(command[0], [.. command[1..], .. arguments])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            UseShellExecute = false,
        };
        start.Environment.Remove(StopPipe.Variable);
        if (!usesLauncher)
        {
            StopPipe.Enable(start);
        }

        // The server's own launcher must find the runtime that already runs us, wherever that is installed.
        start.Environment.TryAdd("DOTNET_ROOT", RuntimeRoot());
        start.Environment.Remove("GOQUEUE_CLI_CONFIG");
        start.Environment.Remove("GOQUEUE_SERVER");
        start.Environment.Remove("GOQUEUE_SERVER_EXE");
        return start;
    }

    /// <exception cref="CommandFailure">The system cannot run the program.</exception>
    public static Process Run(ProcessStartInfo start)
    {
        try
        {
            return Process.Start(start)!;
        }
        catch (Win32Exception failure)
        {
            throw CommandFailure.Refused(failure.Message, "rebuild goqueue-server, or set GOQUEUE_SERVER_EXE to another server", failure);
        }
    }

    private static string[] OwnCommand()
    {
        string self = Environment.ProcessPath ?? throw new InvalidOperationException("this process has no path");
        return System.IO.Path.GetFileNameWithoutExtension(self) is "dotnet" ? [self, typeof(ServerExecutable).Assembly.Location] : [self];
    }

    private static string DotnetHost() => System.IO.Path.Combine(RuntimeRoot(), "dotnet" + NativeProcess.ExecutableSuffix);

    // .../shared/Microsoft.NETCore.App/10.0.x/ -> ...
    private static string RuntimeRoot() =>
        System.IO.Path.GetFullPath(System.IO.Path.Combine(RuntimeEnvironment.GetRuntimeDirectory(), "..", "..", ".."));
}
