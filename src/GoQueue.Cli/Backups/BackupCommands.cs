using System.CommandLine;
using System.Globalization;
using GoQueue.Cli.Cluster;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;
using GoQueue.Cli.Output;
using GoQueue.Contracts.V1;

namespace GoQueue.Cli.Backups;

/// <summary><c>goqueue backup</c> and <c>goqueue cluster restore</c>: consistent backups in an object store.</summary>
internal static class BackupCommands
{
    public static void AddTo(CommandTree tree)
    {
        Command group = tree.AddGroup(
            null,
            new Command("backup", "Back up the cluster to an object store."),
            new CommandText(
                "The nodes write the backup, and `goqueue cluster restore` restores it. To back up to a directory on this machine, use "
                    + "`goqueue snapshot`."
            )
        );
        AddCreate(tree, group);
        AddList(tree, group);
    }

    public static void AddRestore(CommandTree tree, Command cluster)
    {
        Option<string?> from = OptionOf.Text("--from", "The nodes' tiering.url, or the URL of a one-off backup.", "URL");
        from.Required = true;
        Option<string?> backup = OptionOf.Text("--backup", "A backup from `goqueue backup list`. Default: the newest.", "ID");
        Option<bool> dryRun = OptionOf.Flag("--dry-run", "Check the backup and the cluster, and change nothing.");
        tree.Add(
            cluster,
            new Command("restore", "Rebuild a lost cluster from a backup in an object store.") { from, backup, dryRun },
            new CommandText(
                "The cluster must have no topics. A restore from tiering.url leaves the tiered data in the store and takes the location "
                    + "over, which stops the uploads and backups of the original cluster. Run the command again to resume a restore.",
                ("goqueue cluster restore --from s3://queues/prod --dry-run", "see what would be restored"),
                ("goqueue cluster restore --from s3://queues/prod", "restore the newest continuous backup")
            ),
            session =>
                session.WithClientAsync(async client =>
                {
                    BackupsRestoreRequest request = new()
                    {
                        Url = session.Get(from),
                        BackupId = session.Get(backup) ?? string.Empty,
                        DryRun = session.Get(dryRun),
                    };
                    Write(session, await client.Backups.RestoreAsync(request, job => ShowProgress(session, job), session.Cancel));
                    session.Notices.Info(
                        request.DryRun
                            ? "nothing was changed; run the command without --dry-run to restore"
                            : "the cluster is restored; restart its clients"
                    );
                    return ExitCode.Ok;
                })
        );
    }

    private static void AddCreate(CommandTree tree, Command group)
    {
        Argument<string?> url = Location();
        tree.Add(
            group,
            new Command("create", "Write a consistent backup while the cluster is in use.") { url },
            new CommandText(
                "With a URL, the backup contains all topics. The URL must be below one of the nodes' backup.locations, or below the path "
                    + "backups in their tiering.url. Another backup to the same URL uploads only the changes.",
                ("goqueue backup create s3://queues/prod/backups/monday", "back up all topics"),
                ("goqueue backup create", "update the continuous backup now")
            ),
            session =>
                session.WithClientAsync(async client =>
                {
                    BackupsCreateRequest request = new() { Url = session.Find(url) ?? string.Empty };
                    Write(session, await client.Backups.CreateAsync(request, job => ShowProgress(session, job), session.Cancel));
                    return ExitCode.Ok;
                })
        );
    }

    private static void AddList(CommandTree tree, Command group)
    {
        Argument<string?> url = Location();
        tree.Add(group, new Command("list", "List the backups in a location, newest first.") { url }, CommandText.None, session =>
            session.WithClientAsync(async client =>
            {
                BackupsListResponse listing = await client.Backups.ListAsync(
                    new BackupsListRequest { Url = session.Find(url) ?? string.Empty },
                    session.Cancel
                );
                session.Results.Write(
                    new ResultList<StoredBackup>([.. listing.Backups])
                        .Column("BACKUP", static backup => backup.Id)
                        .Column("TIME", static backup => TimeOf(backup.TimeMs))
                        .ToResult(ClusterResult.Document(listing))
                );
                if (listing.Failure.Length > 0)
                {
                    session.Notices.Info($"warning: the last continuous backup failed: {listing.Failure}");
                }

                return ExitCode.Ok;
            })
        );
    }

    private static Argument<string?> Location()
    {
        Argument<string?> url = new("url")
        {
            Description = "s3://BUCKET/PATH or file:///PATH. Default: the continuous backup.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        url.Validators.Add(static result =>
        {
            // An unset shell variable must not turn a one-off backup into a continuous one.
            if (result.Tokens is [{ Value: "" }])
            {
                result.AddError("the URL is empty");
            }
        });
        return url;
    }

    private static void ShowProgress(Session session, BackupJob job) =>
        session.Notices.Info(
            job.Partitions == 0
                ? "waiting for the object store and the nodes"
                : $"{job.PartitionsDone} of {job.Partitions} partitions copied"
        );

    private static void Write(Session session, BackupJob job)
    {
        ResultTable facts = new ResultTable("PROPERTY", "VALUE")
            .Add("url", job.Url)
            .Add("backup", job.BackupId)
            .Add("time", TimeOf(job.TimeMs))
            .Add("source cluster", job.ClusterId)
            .Add("topics", $"{job.Topics}")
            .Add("partitions", $"{job.Partitions}")
            .Add("groups", $"{job.Groups}")
            .Add("bytes outside tiered ranges", $"{job.LocalBytes}");
        session.Results.Write(new CommandResult(ClusterResult.Document(job), facts));
        foreach (string warning in job.Warnings)
        {
            session.Notices.Info($"warning: {warning}");
        }
    }

    private static string TimeOf(long millis) =>
        DateTimeOffset.FromUnixTimeMilliseconds(millis).ToString("u", CultureInfo.InvariantCulture);
}
