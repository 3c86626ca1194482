using System.CommandLine;
using System.Globalization;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;
using GoQueue.Cli.Output;
using GoQueue.Cli.Settings;
using GoQueue.Client;
using GoQueue.Contracts.V1;

namespace GoQueue.Cli.Debug;

/// <summary><c>goqueue debug bundle</c>: everything a bug report needs, in one archive.</summary>
internal static class BundleCommand
{
    public static void AddTo(CommandTree tree)
    {
        Command group = tree.AddGroup(null, new Command("debug", "Collect diagnostic information."), CommandText.None);
        Option<string?> file = OptionOf.Text(
            "--file",
            "Path of the archive; - for standard output. Default: goqueue-debug-DATE-TIME.zip in the current directory.",
            "PATH"
        );
        Option<long?> lines = OptionOf.Whole(
            "--log-lines",
            [],
            "Number of recent log lines per node. Default: 2000, which is all that a node keeps.",
            "COUNT",
            1,
            2000
        );
        tree.Add(
            group,
            new Command("bundle", "Collect diagnostics from all nodes into one archive for a bug report.") { file, lines },
            new CommandText(
                "The archive contains settings, metadata, metrics, connections, threads and recent logs. It contains no messages, keys, "
                    + "headers or secrets. It does contain topic and group names, addresses and paths, so review it before you share it. If a "
                    + "node does not respond, the command reports it and exits with code 4.",
                ("goqueue debug bundle", "collect all diagnostics"),
                ("goqueue debug bundle --file /tmp/case-17.zip --log-lines 200", "include fewer log lines")
            ),
            session =>
                session.WithClientAsync(async client =>
                {
                    DateTimeOffset now = session.Environment.Time.GetUtcNow();
                    string path = session.Get(file)
                        ?? $"goqueue-debug-{now.UtcDateTime.ToString("yyyyMMdd-HHmmss", CultureInfo.InvariantCulture)}.zip";
                    using Bundle bundle = Bundle.Create(path, session.Streams, now);
                    IReadOnlyList<NodeAnswer<GetDiagnosticsResponse>> nodes = await new BundleContents(
                        client,
                        bundle,
                        session.Cancel
                    ).AddAsync((int)(session.Get(lines) ?? 0));
                    bundle.Complete();
                    if (path != StandardStream.Name)
                    {
                        session.Streams.WriteText(path + "\n");
                    }

                    session.Streams.Output.Flush();
                    bool isPart = nodes.ReportUnresponsive(session);
                    session.Notices.Info(
                        $"collected {nodes.Count(static node => node.Answer is not null)} of {nodes.Count} nodes; review the archive before "
                            + $"you share it (README.txt describes its contents)"
                    );
                    return isPart ? ExitCode.PartlyDone : ExitCode.Ok;
                })
        );
    }
}
