using System.Diagnostics;
using GoQueue.Cli.Dev;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;

namespace GoQueue.Cli.Cluster;

/// <summary>Runs goqueue-server, which implements the file formats, on the data directory of a stopped node.</summary>
internal static class OfflineServer
{
    /// <summary>Returns the last line of the server's output.</summary>
    /// <param name="hint">The next step to show if the server fails.</param>
    public static async Task<string> RunAsync(Session session, string dataDirectory, string[] arguments, string hint)
    {
        ServerExecutable server = ServerExecutable.Find(session.Environment.BaseDirectory, session.Environment.Variable);
        using Process process = ServerExecutable.Run(server.Start(["--data", Path.GetFullPath(dataDirectory), .. arguments]));
        Task<string> output = process.StandardOutput.ReadToEndAsync(session.Cancel);
        string error = (await process.StandardError.ReadToEndAsync(session.Cancel)).Trim();
        string[] lines = (await output).Split(['\r', '\n'], StringSplitOptions.RemoveEmptyEntries);
        await process.WaitForExitAsync(session.Cancel);
        return process.ExitCode == 0
            ? lines.LastOrDefault(static line => line != ServerLauncher.LaunchedLine, string.Empty)
            : throw CommandFailure.Refused(error.Length > 0 ? error : $"the server exited with code {process.ExitCode}", hint);
    }
}
