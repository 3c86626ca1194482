using System.CommandLine;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;
using GoQueue.Cli.Values;
using GoQueue.Client;
using GoQueue.Contracts.V1;

namespace GoQueue.Cli.Backups;

/// <summary><c>goqueue backup restore</c>, and its alias <c>goqueue cluster restore</c>.</summary>
internal sealed class BackupRestoreCommand
{
    private readonly Option<string?> from = BackupCommands.NonEmpty(
        "--from",
        "The location of the backup. Default: the nodes' tiering.url.",
        "URL"
    );
    private readonly Option<string?> backup = BackupCommands.NonEmpty(
        "--backup",
        "A backup from `goqueue backup list`. Default: the newest.",
        "ID"
    );
    private readonly Option<string?> at = BackupCommands.NonEmpty(
        "--at",
        "Use the newest backup that ended at or before this time, such as -1d.",
        "TIME"
    );
    private readonly Option<string?> topic = BackupCommands.NonEmpty(
        "--topic",
        "Restore only this topic, into a cluster that is in use.",
        "TOPIC"
    );
    private readonly Option<string?> newName = BackupCommands.NonEmpty(
        "--as",
        "The name of the restored topic. Default: its old name.",
        "NAME"
    );
    private readonly Option<bool> takeOver = OptionOf.Flag(
        "--take-over",
        "Take over tiering.url even if the cluster that owns it is running."
    );
    private readonly Option<bool> partial = OptionOf.Flag("--allow-partial", "Restore the rest of a damaged backup, and exit with code 4.");
    private readonly Option<bool> quick = OptionOf.Flag(
        "--quick",
        "Check that the tiered objects exist, but do not verify their messages."
    );
    private readonly Option<bool> follow = OptionOf.Flag(
        "--follow",
        "Make this new cluster a standby of the cluster that writes to --from."
    );
    private readonly Option<bool> dryRun = OptionOf.Flag("--dry-run", "Check the backup and the cluster, and change nothing.");

    public void AddTo(CommandTree tree, Command group) =>
        Add(
            tree,
            group,
            "Restore one topic or a whole cluster from a backup.",
            new CommandText(
                "A damaged backup changes nothing. Without --topic, the cluster must have no topics, and it takes over "
                    + "its tiering.url once the previous owner has stopped. Run the command again to resume a restore.",
                ("goqueue backup restore --topic orders --as orders-restored --at -1d", "get back yesterday's state of a topic"),
                ("goqueue backup restore --dry-run", "see what a new cluster would restore"),
                ("goqueue backup restore", "rebuild a lost cluster from its newest backup"),
                ("goqueue backup restore --from s3://east/prod --follow", "keep a standby in another region")
            )
        );

    public void AddAliasTo(CommandTree tree, Command cluster) =>
        Add(
            tree,
            cluster,
            "Rebuild a lost cluster from a backup in an object store.",
            new CommandText("The same as `goqueue backup restore`.")
        );

    private void Add(CommandTree tree, Command parent, string summary, CommandText text) =>
        tree.Add(
            parent,
            new Command("restore", summary) { from, backup, at, topic, newName, takeOver, partial, quick, follow, dryRun },
            text,
            session =>
            {
                BackupsRestoreRequest request = Read(session);
                return session.WithClientAsync(client => RunAsync(session, client, request));
            }
        );

    private BackupsRestoreRequest Read(Session session)
    {
        session.Exclusive(backup, at);
        session.Exclusive(topic, takeOver);
        Array.ForEach<Option>([backup, at, topic, takeOver, partial, quick], other => session.Exclusive(follow, other));
        if (session.IsGiven(newName) && !session.IsGiven(topic))
        {
            throw CommandFailure.Usage("--as needs the topic to restore", "add --topic");
        }

        return new BackupsRestoreRequest
        {
            Url = session.Get(from) ?? string.Empty,
            BackupId = session.Get(backup) ?? string.Empty,
            AtMs = session.Get(at) is { } time ? Math.Max(1, InstantText.Read(session, time).ToUnixTimeMilliseconds()) : 0,
            Topic = session.Get(topic) ?? string.Empty,
            NewName = session.Get(newName) ?? string.Empty,
            TakeOver = session.Get(takeOver),
            AllowPartial = session.Get(partial),
            Quick = session.Get(quick),
            Follow = session.Get(follow),
            DryRun = session.Get(dryRun),
        };
    }

    private static async Task<ExitCode> RunAsync(Session session, GoQueueClient client, BackupsRestoreRequest request)
    {
        if (request is { Url: "", Topic: "" })
        {
            request.Url = await client.Backups.GetStatusAsync(session.Cancel) is { Url: { Length: > 0 } own }
                ? own
                : throw CommandFailure.Refused("the node has no tiering.url", "name the location of the backup with --from");
        }

        if (request is { Topic: "", DryRun: false, Follow: false, TakeOver: false })
        {
            session.Notices.Info("if another cluster has used tiering.url, confirming that it has stopped takes about a minute");
        }

        BackupJob job = await client.Backups.RestoreAsync(request, BackupOutput.Progress(session), session.Cancel);
        ExitCode code = BackupOutput.Write(session, job, ExitCode.PartlyDone);
        string state = code == ExitCode.Ok ? "restored" : "partly restored";
        session.Notices.Info(
            request.DryRun ? "nothing was changed; run the command without --dry-run to restore"
            : request.Follow ? "the cluster is a standby; `goqueue backup status` shows its lag"
            : request.Topic.Length > 0 ? $"topic {(request.NewName.Length > 0 ? request.NewName : request.Topic)} is {state}"
            : $"the cluster is {state}; restart its clients"
        );
        return code;
    }
}
