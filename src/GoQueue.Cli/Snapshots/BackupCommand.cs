using System.CommandLine;
using GoQueue.Cli.Backups;
using GoQueue.Cli.Data;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;
using GoQueue.Cli.Output;
using GoQueue.Client;
using GoQueue.Core;

namespace GoQueue.Cli.Snapshots;

/// <summary><c>goqueue snapshot create</c>.</summary>
internal sealed class BackupCommand
{
    /// <summary>The default transaction timeout, after which the broker aborts the transaction of a crashed producer.</summary>
    private static readonly TimeSpan DefaultTransactionWait = TimeSpan.FromMinutes(1);

    private readonly Argument<string> folder = new("folder")
    {
        Description = "A new or empty directory; - for a tar archive on standard output, which is staged in TMPDIR.",
    };
    private readonly Option<string[]> topics = OptionOf.Texts("--topic", [], "Save only this topic. Default: all topics.", "TOPIC");
    private readonly Option<bool> noDelayed = OptionOf.Flag("--no-delayed", "Exclude pending delayed messages. Implies --format json.");
    private readonly Option<bool> credentials = OptionOf.Flag("--credentials", "Include the hashes of API keys and passwords.");
    private readonly Option<TimeSpan?> wait = OptionOf.Duration(
        "--transaction-wait",
        "How long to wait for a topic's open transactions. Default: 1m."
    );
    private readonly Option<int?> format = OptionOf.Choice(
        "--format",
        [],
        "Snapshot format. Default: native if the caller and the cluster support it.",
        ("native", SnapshotManifest.NativeFormat),
        ("json", SnapshotManifest.JsonFormat)
    );

    public void AddTo(CommandTree tree, Command group) =>
        tree.Add(
            group,
            new Command("create", "Save topics to a directory while they are in use.")
            {
                folder,
                topics,
                format,
                credentials,
                noDelayed,
                wait,
            },
            new CommandText(
                "The snapshot contains every message that was committed before the command started. The command waits for open "
                    + "transactions and fails if one does not end. A transaction that commits while the command runs may be included in "
                    + "some partitions and not in others. The native format preserves offsets and all consumer state, and requires the "
                    + "admin role. Other tools and earlier releases can read the JSON format. The command prints what it omits.",
                ("goqueue snapshot create snapshot-monday", "save everything"),
                ("goqueue snapshot create orders-before-migration --topic orders --topic orders.dlq", "save two topics")
            ),
            session => session.WithClientAsync(client => RunAsync(session, client))
        );

    private async Task<ExitCode> RunAsync(Session session, GoQueueClient client)
    {
        session.Exclusive(credentials, topics);
        bool needsNative = session.Get(format) == SnapshotManifest.NativeFormat || session.Get(credentials);
        bool needsJson = session.Get(format) == SnapshotManifest.JsonFormat || session.Get(noDelayed);
        if (needsNative && needsJson)
        {
            throw CommandFailure.Usage(
                "--credentials requires the native format, and --no-delayed requires the JSON format",
                "remove one of the options"
            );
        }

        Stream? archive = session.Get(folder) == StandardStream.Name ? session.Streams.BinaryOutput() : null;
        using StagingDirectory? staging = archive is null ? null : StagingDirectory.CreateTemporary();
        using SnapshotDirectory directory = new(staging?.Path ?? session.Get(folder));
        List<TopicDescription> selected = [];
        foreach (string name in (session.Get(topics) ?? []).Distinct(StringComparer.Ordinal))
        {
            selected.Add(await client.Admin.DescribeTopicAsync(name, session.Cancel));
        }

        bool isWhole = selected.Count == 0;
        IReadOnlyList<TopicDescription> found = isWhole ? await client.Admin.ListTopicsAsync(session.Cancel) : selected;
        PrivateFiles.CreateDirectory(directory.Root);
        TimeSpan timeout = session.Get(wait) ?? DefaultTransactionWait;
        NativeBackup native = new(client, session, directory, timeout);
        SnapshotManifest manifest =
            needsNative || (!needsJson && await IsSupportedAsync(native, session))
                ? await native.WriteAsync(found, isWhole, session.Get(credentials))
                : await new SnapshotWriter(client, directory, timeout, session.Environment.Time, session.Cancel).WriteAsync(
                    found,
                    !session.Get(noDelayed),
                    isWhole,
                    session.Notices.Info
                );
        session.Notices.Info($"not in the snapshot: {string.Join("; ", manifest.Omitted)}");
        if (archive is not null)
        {
            await DirectoryArchive.WriteAsync(staging!.List(), archive, session.Cancel);
            session.Notices.Info($"topics in the snapshot: {manifest.Topics.Count}");
            return ExitCode.Ok;
        }

        session.Results.Write(SnapshotCommands.ResultOf(manifest.Topics.Select(static topic => (topic.Name, topic))));
        return ExitCode.Ok;
    }

    private static async Task<bool> IsSupportedAsync(NativeBackup native, Session session)
    {
        try
        {
            await native.ListOmissionsAsync();
            return true;
        }
        catch (GoQueueException failure)
            when (failure.Code is ErrorCode.PermissionDenied or ErrorCode.MalformedRequest or ErrorCode.PreconditionFailed)
        {
            string requirement = failure.Code == ErrorCode.PermissionDenied ? "the cluster's admin role" : "this release on every node";
            session.Notices.Info($"goqueue: warning: using the JSON format, because the native format requires {requirement}");
            return false;
        }
    }
}
