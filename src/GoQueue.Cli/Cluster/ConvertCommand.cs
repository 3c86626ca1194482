using System.CommandLine;
using System.Diagnostics;
using GoQueue.Cli.Dev;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;

namespace GoQueue.Cli.Cluster;

/// <summary>
/// <c>goqueue cluster convert-metadata</c>: the only command that works on the files of stopped nodes. It delegates to the server
/// executable next to goqueue, which implements the file formats.
/// </summary>
internal static class ConvertCommand
{
    public static void AddTo(CommandTree tree, Command cluster)
    {
        Argument<string[]> folders = new("data")
        {
            Description = "Data directories of the stopped nodes on this machine.",
            Arity = ArgumentArity.OneOrMore,
        };
        Option<string?> to = OptionOf.Text("--to", "Target engine: builtin or dotnext.", "ENGINE");
        to.Required = true;
        tree.Add(
            cluster,
            new Command("convert-metadata", "Convert a stopped cluster to another Raft engine for its metadata quorum.") { folders, to },
            new CommandText(
                "Stop all nodes, convert each data directory, and start the nodes again. Topics, messages and membership are unchanged. A "
                    + "node that was not converted cannot join the quorum, and the other nodes report it in their logs. Stop that node and "
                    + "convert it.",
                ("goqueue cluster convert-metadata --to dotnext data/n1 data/n2 data/n3", "convert three nodes on one machine"),
                ("goqueue cluster convert-metadata --to builtin /var/lib/goqueue", "convert back; run this on each machine")
            ),
            session => ConvertAsync(session, session.Get(folders), session.Get(to)!)
        );
    }

    private static async Task<ExitCode> ConvertAsync(Session session, string[] folders, string engine)
    {
        ServerExecutable server = ServerExecutable.Find(session.Environment.BaseDirectory, session.Environment.Variable);
        int converted = 0;
        foreach (string folder in folders)
        {
            ProcessStartInfo start = server.Start(["--data", Path.GetFullPath(folder), "--convert-metadata", engine]);
            using Process process = Process.Start(start)
                ?? throw CommandFailure.Refused("the server did not start", "rebuild goqueue-server");
            Task<string> said = process.StandardOutput.ReadToEndAsync(session.Cancel);
            string refused = (await process.StandardError.ReadToEndAsync(session.Cancel)).Trim();
            string[] lines = (await said).Split('\n', StringSplitOptions.RemoveEmptyEntries);
            await process.WaitForExitAsync(session.Cancel);
            if (process.ExitCode != 0)
            {
                throw CommandFailure.Refused(
                    refused.Length > 0 ? refused : $"the server exited with code {process.ExitCode}",
                    converted == 0
                        ? "nothing was changed; fix the error and retry"
                        : $"{converted} of {folders.Length} directories were converted; fix the error and retry (converted directories are "
                            + $"skipped)"
                );
            }

            converted++;
            session.Notices.Info(lines.LastOrDefault(line => line != ServerLauncher.LaunchedLine) ?? $"{folder} converted");
        }

        return ExitCode.Ok;
    }
}
