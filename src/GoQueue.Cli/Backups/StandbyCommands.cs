using System.CommandLine;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;
using GoQueue.Cli.Values;
using GoQueue.Client;
using GoQueue.Contracts.V1;

namespace GoQueue.Cli.Backups;

/// <summary><c>goqueue cluster freeze</c> and <c>goqueue backup promote</c>, which switch to a standby.</summary>
internal static class StandbyCommands
{
    public static void AddFreeze(CommandTree tree, Command cluster)
    {
        Option<bool> undo = OptionOf.Flag("--undo", "Resume the writes, unless a standby has been promoted.");
        Option<bool> force = OptionOf.Flag("--force", "With --undo, resume even if a standby has been promoted or the store is down.");
        tree.Add(
            cluster,
            new Command("freeze", "Stop all writes and take a final backup, to switch to a standby.") { undo, force },
            new CommandText(
                "Publishes, polls, acknowledgements and other changes fail with a retriable error. The freeze survives restarts.",
                ("goqueue cluster freeze", "prepare `goqueue backup promote` on the standby"),
                ("goqueue cluster freeze --undo", "cancel the switch")
            ),
            session =>
            {
                BackupsFreezeRequest request = new() { Undo = session.Get(undo), Force = session.Get(force) };
                return request is { Force: true, Undo: false }
                    ? throw CommandFailure.Usage("--force applies only to --undo", "remove --force")
                    : session.WithClientAsync(client => FreezeAsync(session, client, request));
            }
        );
    }

    public static void AddPromote(CommandTree tree, Command group)
    {
        Option<bool> force = OptionOf.Flag(
            "--force",
            "Promote without the primary. Its writes after the last reachable backup are missing."
        );
        Option<string?> backup = BackupCommands.NonEmpty(
            "--backup",
            "With --force, a backup from `goqueue backup list`. Newer ones are left behind.",
            "ID"
        );
        Option<bool> partial = OptionOf.Flag("--allow-partial", "Accept a damaged or incomplete backup, and exit with code 4.");
        Option<bool> dryRun = OptionOf.Flag("--dry-run", "Check that a promotion would succeed, and keep following.");
        tree.Add(
            group,
            new Command("promote", "Make a standby the active cluster.") { force, backup, partial, dryRun },
            new CommandText(
                "After `goqueue cluster freeze` on the primary, the promotion loses nothing. A primary that is still running freezes "
                    + "when it sees a forced promotion. Run the command again to resume a promotion.",
                ("goqueue backup promote", "complete a planned switch"),
                ("goqueue backup promote --force", "replace a lost region")
            ),
            session =>
                session.WithClientAsync(async client =>
                {
                    BackupsPromoteRequest request = new()
                    {
                        Force = session.Get(force),
                        BackupId = session.Get(backup) ?? string.Empty,
                        AllowPartial = session.Get(partial),
                        DryRun = session.Get(dryRun),
                    };
                    BackupJob job = await client.Backups.PromoteAsync(request, BackupOutput.Progress(session), session.Cancel);
                    ExitCode code = BackupOutput.Write(session, job, ExitCode.PartlyDone);
                    session.Notices.Info(
                        request.DryRun ? "nothing was changed" : "the cluster is active; restart the clients with its address"
                    );
                    return code;
                })
        );
    }

    private static async Task<ExitCode> FreezeAsync(Session session, GoQueueClient client, BackupsFreezeRequest request)
    {
        BackupJob job = await client.Backups.FreezeAsync(request, BackupOutput.Progress(session), session.Cancel);
        if (request.Undo)
        {
            return BackupOutput.WriteBrief(session, job, "role", "active");
        }

        ExitCode code = BackupOutput.Write(session, job, ExitCode.PartlyDone);
        session.Notices.Info("the cluster is frozen; run `goqueue backup promote` on the standby, or `goqueue cluster freeze --undo`");
        return code;
    }
}
