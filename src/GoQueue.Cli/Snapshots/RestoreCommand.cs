using System.CommandLine;
using GoQueue.Cli.Data;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;
using GoQueue.Cli.Output;
using GoQueue.Client;

namespace GoQueue.Cli.Snapshots;

/// <summary><c>goqueue snapshot restore</c>.</summary>
internal sealed class RestoreCommand
{
    private readonly Argument<string> folder = new("folder")
    {
        Description = "Snapshot directory; - for a tar archive on standard input, which is staged in TMPDIR.",
    };
    private readonly Option<string[]> topics = OptionOf.Texts("--topic", [], "Restore only this topic. Default: all topics.", "TOPIC");
    private readonly Option<string?> prefix = OptionOf.Text(
        "--prefix",
        "Prefix for the restored topic and group names, to restore alongside existing ones.",
        "TEXT"
    );
    private readonly Option<bool> cancel = OptionOf.Flag("--cancel", "Delete the partial upload of an interrupted restore.");

    public void AddTo(CommandTree tree, Command group) =>
        tree.Add(
            group,
            new Command("restore", "Re-create the topics and consumer groups of a snapshot.") { folder, topics, prefix, cancel },
            new CommandText(
                "Existing topics are never modified: if a target topic exists, nothing is restored. To resume an interrupted restore, run "
                    + "the same command again. Retention periods restart. With --topic or --prefix, only topics and their groups are "
                    + "restored. With --prefix, schedules are not restored. A native snapshot requires the admin role and preserves "
                    + "offsets. The messages of a JSON snapshot get new offsets, and its restore can be resumed only from a directory.",
                ("goqueue snapshot restore snapshot-monday", "restore into an empty cluster"),
                ("goqueue snapshot restore snapshot-monday --topic orders --prefix old-", "restore one topic alongside the current one")
            ),
            session => session.WithClientAsync(client => RunAsync(session, client))
        );

    /// <exception cref="CommandFailure">There is at least one name.</exception>
    public static void RejectExisting(IReadOnlyList<string> names, string detail = "")
    {
        if (names.Count > 0)
        {
            throw CommandFailure.Refused(
                $"{string.Join(", ", names)} already {(names.Count == 1 ? "exists" : "exist")}{detail}",
                "restore under other names with --prefix, select other topics with --topic, or delete the existing topics first"
            );
        }
    }

    public static CommandFailure SchemaConflict(GoQueueException conflict) =>
        CommandFailure.Refused(
            $"the snapshot's schemas conflict with those of this cluster: {conflict.Detail}",
            "restore into an empty cluster, or skip the schemas by selecting topics with --topic",
            conflict
        );

    public static string GroupsRestored(int count) => $"{count} {(count == 1 ? "group" : "groups")} restored";

    private async Task<ExitCode> RunAsync(Session session, GoQueueClient client)
    {
        if (session.Get(folder) != StandardStream.Name)
        {
            return await RestoreAsync(session, client, session.Get(folder));
        }

        using StagingDirectory staging = StagingDirectory.CreateTemporary();
        await DirectoryArchive.ExtractAsync(session.Streams.Input, staging.Path, session.Cancel);
        return await RestoreAsync(session, client, staging.Path);
    }

    private async Task<ExitCode> RestoreAsync(Session session, GoQueueClient client, string path)
    {
        SnapshotManifest manifest = await SnapshotManifest.ReadAsync(path, session.Cancel);
        string[] wanted = session.Get(topics) ?? [];
        if (wanted.FirstOrDefault(name => manifest.Topics.All(topic => topic.Name != name)) is { } missing)
        {
            throw CommandFailure.Refused(
                $"{path} does not contain topic {missing}",
                $"it contains {string.Join(", ", manifest.Topics.Select(static topic => topic.Name))}"
            );
        }

        string namePrefix = session.Get(prefix) ?? string.Empty;
        bool isWhole = wanted.Length == 0 && namePrefix.Length == 0;
        SnapshotTopic[] chosen =
        [
            .. manifest.Topics.Where(topic => wanted.Length == 0 || wanted.Contains(topic.Name, StringComparer.Ordinal)),
        ];

        // Dead-letter topics are first. Otherwise a consumer of a restored topic could cause their creation.
        SnapshotTopic[] ordered = [.. chosen.OrderBy(static topic => !topic.Name.EndsWith(".dlq", StringComparison.Ordinal))];
        NativeRestore? native = manifest.Format == SnapshotManifest.NativeFormat ? new(client, session, path, manifest, namePrefix) : null;
        if (session.Get(cancel))
        {
            await (
                native?.CancelAsync(ordered)
                ?? throw CommandFailure.Usage(
                    "--cancel applies only to native snapshots",
                    "delete the incomplete topic with `goqueue topic delete`"
                )
            );
            return ExitCode.Ok;
        }

        await (
            native?.RunAsync(ordered, isWhole)
            ?? new SnapshotRestore(client, path, session.Environment.Time, session.Cancel).RunAsync(
                ordered,
                manifest.Groups,
                namePrefix,
                isWhole ? manifest.Registry : null,
                manifest.Protection,
                session.Notices.Info
            )
        );
        if (namePrefix.Length > 0 && chosen.Any(static topic => topic.Schedules > 0))
        {
            session.Notices.Info("recurring schedules are not restored with --prefix");
        }

        session.Results.Write(SnapshotCommands.ResultOf(chosen.Select(topic => (namePrefix + topic.Name, topic))));
        return ExitCode.Ok;
    }
}
