using System.CommandLine;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;

namespace GoQueue.Cli.Cluster;

/// <summary>
/// <c>goqueue cluster convert-metadata</c>: changes the Raft engine in the data directories of stopped nodes.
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
        for (int converted = 0; converted < folders.Length; converted++)
        {
            string hint =
                converted == 0
                    ? "nothing was changed; fix the error and retry"
                    : $"{converted} of {folders.Length} directories were converted; fix the error and retry (converted directories are "
                        + "skipped)";
            session.Notices.Info(await OfflineServer.RunAsync(session, folders[converted], ["--convert-metadata", engine], hint));
        }

        return ExitCode.Ok;
    }
}
