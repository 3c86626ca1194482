using System.CommandLine;
using GoQueue.Cli.Cluster;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;
using GoQueue.Cli.Output;
using GoQueue.Client;
using GoQueue.Contracts.V1;

namespace GoQueue.Cli.Backups;

/// <summary><c>goqueue backup</c>: consistent backups in an object store.</summary>
internal static class BackupCommands
{
    public static void AddTo(CommandTree tree)
    {
        Command group = tree.AddGroup(
            null,
            new Command("backup", "Create, verify and restore backups."),
            new CommandText(
                "A cluster with tiering.url backs itself up every minute. The commands use those backups unless they get a URL."
            )
        );
        AddCreate(tree, group);
        AddList(tree, group);
        tree.Add(
            group,
            new Command("status", "Show the state of the object store, the age of the backups and the lag of a standby."),
            new CommandText("Exits with code 5 if the cluster is not protected."),
            static session => session.WithClientAsync(client => ShowStatusAsync(session, client))
        );
        AddVerify(tree, group);
        new BackupRestoreCommand().AddTo(tree, group);
        StandbyCommands.AddPromote(tree, group);
        AddPin(tree, group);
        AddDelete(tree, group);
        BackupDownloadCommand.AddTo(tree, group);
    }

    public static void AddRestore(CommandTree tree, Command cluster) => new BackupRestoreCommand().AddAliasTo(tree, cluster);

    /// <summary>An unset shell variable must not select the default, such as the continuous backup or the whole cluster.</summary>
    public static Option<string?> NonEmpty(string name, string description, string placeholder)
    {
        Option<string?> option = OptionOf.Text(name, description, placeholder);
        option.Validators.Add(result =>
        {
            if (result.Tokens is [{ Value: var text }] && string.IsNullOrWhiteSpace(text))
            {
                result.AddError($"{name} is empty");
            }
        });
        return option;
    }

    private static void AddCreate(CommandTree tree, Command group)
    {
        Argument<string?> url = Location();
        Option<bool> pin = OptionOf.Flag("--pin", "Keep the backup until it is deleted. Backups at a URL are always kept.");
        Option<bool> partial = OptionOf.Flag("--allow-partial", "Skip unavailable partitions and damaged objects, and exit with code 4.");
        Option<bool> takeOver = OptionOf.Flag("--take-over", "First claim the location, which stops any other cluster from writing to it.");
        tree.Add(
            group,
            new Command("create", "Write a consistent backup while the cluster is in use.") { url, pin, partial, takeOver },
            new CommandText(
                "With a URL, the backup is a separate copy of all topics. The URL must be below one of the nodes' backup.locations, "
                    + "or below the path backups in their tiering.url. Another backup to the same URL uploads only the changes.",
                ("goqueue backup create --pin", "take a backup now, and keep it"),
                ("goqueue backup create s3://offsite/prod", "write a separate copy to another bucket")
            ),
            session =>
                session.WithClientAsync(async client =>
                {
                    BackupsCreateRequest request = new()
                    {
                        Url = session.Find(url) ?? string.Empty,
                        Pin = session.Get(pin),
                        AllowPartial = session.Get(partial),
                        TakeOver = session.Get(takeOver),
                    };
                    BackupJob job = await client.Backups.CreateAsync(request, BackupOutput.Progress(session), session.Cancel);
                    BackupOutput.WriteNotices(session, "note", request.Pin ? [$"backup {job.BackupId} is kept until you delete it"] : []);
                    return BackupOutput.Write(session, job, ExitCode.PartlyDone);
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
                        .Column("TIME", static backup => BackupOutput.TimeOf(backup.TimeMs))
                        .Column("STATE", static backup => backup.Damaged ? "damaged"
                            : backup.Incomplete ? "incomplete"
                            : "complete")
                        .Column("PINNED", static backup => backup.Pinned ? "yes" : "no")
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

    private static void AddVerify(CommandTree tree, Command group)
    {
        Argument<string?> url = Location();
        Option<string?> backup = NonEmpty("--backup", "A backup from `goqueue backup list`. Default: all backups.", "ID");
        tree.Add(
            group,
            new Command("verify", "Download the objects of backups and check their checksums.") { url, backup },
            new CommandText(
                "The controller reads the objects. The command names each damaged topic and exits with code 5. The next backup replaces "
                    + "damaged objects with the data on the nodes."
            ),
            session =>
                session.WithClientAsync(async client =>
                {
                    BackupsVerifyRequest request = new()
                    {
                        Url = session.Find(url) ?? string.Empty,
                        BackupId = session.Get(backup) ?? string.Empty,
                    };
                    BackupJob job = await client.Backups.VerifyAsync(request, BackupOutput.Progress(session), session.Cancel);
                    ExitCode code = BackupOutput.Write(session, job, ExitCode.Unhealthy);
                    session.Notices.Info(code == ExitCode.Ok ? "all objects are intact" : "the backups above cannot be restored in full");
                    return code;
                })
        );
    }

    private static void AddPin(CommandTree tree, Command group)
    {
        Argument<string?> url = Location();
        Option<string?> backup = NonEmpty("--backup", "A backup from `goqueue backup list`.", "ID");
        tree.Add(
            group,
            new Command("pin", "Keep an existing backup until it is deleted by its id.") { url, backup },
            new CommandText(
                "Retention and wildcard deletions spare a pinned backup.",
                ("goqueue backup pin --backup 0-42", "keep the state before an incident")
            ),
            session =>
            {
                BackupsPinRequest request = new()
                {
                    Url = session.Find(url) ?? string.Empty,
                    BackupId = session.Get(backup) ?? throw CommandFailure.Usage("no backup is selected", "specify --backup ID"),
                };
                return session.WithClientAsync(async client =>
                    BackupOutput.Write(
                        session,
                        await client.Backups.PinAsync(request, BackupOutput.Progress(session), session.Cancel),
                        ExitCode.PartlyDone
                    )
                );
            }
        );
    }

    private static void AddDelete(CommandTree tree, Command group)
    {
        Argument<string?> url = Location();
        Option<string?> backup = NonEmpty(
            "--backup",
            "The backup to delete, or the unpinned backups of a generation, such as '0-*'.",
            "ID"
        );
        Option<string?> topic = NonEmpty("--topic", "Erase the messages of this permanently deleted topic from all backups.", "TOPIC");
        Option<bool> dryRun = OptionOf.Flag("--dry-run", "Show what would be deleted, and change nothing.");
        tree.Add(
            group,
            new Command("delete", "Delete a backup, or erase a topic from all backups.") { url, backup, topic, dryRun },
            new CommandText(
                "This cannot be undone. The newest continuous backup cannot be deleted.",
                ("goqueue backup delete --backup 0-42", "delete a pinned backup"),
                ("goqueue backup delete --topic customers", "erase a deleted topic")
            ),
            session =>
            {
                session.Exclusive(backup, topic);
                BackupsDeleteRequest request = new()
                {
                    Url = session.Find(url) ?? string.Empty,
                    BackupId = session.Get(backup) ?? string.Empty,
                    Topic = session.Get(topic) ?? string.Empty,
                    DryRun = session.Get(dryRun),
                };
                return request is { BackupId: "", Topic: "" }
                    ? throw CommandFailure.Usage("nothing is selected", "specify --backup or --topic")
                    : session.WithClientAsync(client => DeleteAsync(session, client, request));
            }
        );
    }

    private static async Task<ExitCode> DeleteAsync(Session session, GoQueueClient client, BackupsDeleteRequest request)
    {
        BackupJob job = await client.Backups.DeleteAsync(request, BackupOutput.Progress(session), session.Cancel);
        return request.Topic.Length > 0
            ? BackupOutput.WriteBrief(session, job, request.DryRun ? "would erase topic" : "erased topic", request.Topic)
            : BackupOutput.WriteBrief(session, job, request.DryRun ? "would delete backup" : "deleted backup", job.BackupId);
    }

    private static async Task<ExitCode> ShowStatusAsync(Session session, GoQueueClient client)
    {
        BackupsGetStatusResponse status = await client.Backups.GetStatusAsync(session.Cancel);
        ResultTable facts = new ResultTable("PROPERTY", "VALUE")
            .Add("object store", status.Url.Length > 0 ? status.Url : "-")
            .Add("last complete backup", BackupOutput.TimeOf(status.LastCompleteMs))
            .Add("last verified backup", BackupOutput.TimeOf(status.LastVerifiedMs))
            .Add("omitted topics", status.OmittedTopics.Count > 0 ? string.Join(", ", status.OmittedTopics) : "-")
            .Add("role", status.Role.Length > 0 ? status.Role : "-");
        if (status.SourceUrl.Length > 0)
        {
            facts = facts
                .Add("follows", status.SourceUrl)
                .Add("lag", status.HasLagMs ? FormattableString.Invariant($"{status.LagMs / 1000.0:F1} s") : "-");
        }

        session.Results.Write(new CommandResult(ClusterResult.Document(status), facts));
        BackupOutput.WriteNotices(
            session,
            "problem",
            status.IntervalMs == 0 ? ["continuous backups are off; set tiering.url and backup.interval"] : []
        );
        BackupOutput.WriteNotices(session, "problem", status.Problems);
        BackupOutput.WriteNotices(session, "warning", status.Warnings);
        // A failed backup is tolerable only while an earlier one protects the cluster.
        bool hasOnlyFailed = status is { LastCompleteMs: 0, Warnings.Count: > 0 };
        BackupOutput.WriteNotices(
            session,
            hasOnlyFailed ? "problem" : "warning",
            status.LastCompleteMs == 0 ? ["no complete backup is known"] : []
        );
        return status is { IntervalMs: > 0, Problems.Count: 0 } && !hasOnlyFailed ? ExitCode.Ok : ExitCode.Unhealthy;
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
}
