using System.CommandLine;
using System.Text.Json.Nodes;
using GoQueue.Cli.Data;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;
using GoQueue.Cli.Output;
using GoQueue.Client;
using GoQueue.Contracts.V1;
using GoQueue.Core.ObjectStores;

namespace GoQueue.Cli.Backups;

/// <summary><c>goqueue backup download</c>: copies one backup into a local directory, which has the layout of a backup location.</summary>
internal static class BackupDownloadCommand
{
    private const int ConcurrentObjects = 8;

    public static void AddTo(CommandTree tree, Command group)
    {
        Argument<string> folder = new("folder") { Description = "A new or empty directory, or - for a tar archive on standard output." };
        Option<string?> from = BackupCommands.NonEmpty("--from", "The location of the backup. Default: the nodes' tiering.url.", "URL");
        Option<string?> backup = BackupCommands.NonEmpty("--backup", "A backup from `goqueue backup list`. Default: the newest.", "ID");
        tree.Add(
            group,
            new Command("download", "Verify a backup and copy it to a directory on this machine.") { folder, from, backup },
            new CommandText(
                "To restore the directory, put it below one of the nodes' backup.locations and name it in `goqueue backup restore --from`.",
                ("goqueue backup download backup-monday", "archive the newest backup")
            ),
            session =>
            {
                string path = session.Get(folder);
                BackupsDownloadRequest request = new()
                {
                    Url = session.Get(from) ?? string.Empty,
                    BackupId = session.Get(backup) ?? string.Empty,
                };
                return Directory.Exists(path) && Directory.EnumerateFileSystemEntries(path).Any()
                    ? throw CommandFailure.Usage($"{path} is not empty", "specify a new or empty directory")
                    : session.WithClientAsync(client => RunAsync(session, client, request, path));
            }
        );
    }

    private static async Task<ExitCode> RunAsync(Session session, GoQueueClient client, BackupsDownloadRequest request, string folder)
    {
        Stream? archive = folder == StandardStream.Name ? session.Streams.BinaryOutput() : null;
        using StagingDirectory? staging = archive is null ? null : StagingDirectory.CreateTemporary();
        folder = staging?.Path ?? folder;
        List<string> keys = [];
        while (await client.Backups.DownloadAsync(request, session.Cancel) is { Keys.Count: > 0 } page)
        {
            keys.AddRange(page.Keys);
            (request.BackupId, request.Position) = (page.BackupId, keys.Count);
        }

        BackupsVerifyRequest verify = new() { Url = request.Url, BackupId = request.BackupId };
        BackupJob job = await client.Backups.VerifyAsync(verify, BackupOutput.Progress(session), session.Cancel);
        if (job.Damage.Count > 0)
        {
            throw CommandFailure.Refused(
                string.Join("; ", job.Damage),
                "run `goqueue backup verify` to repair what the nodes still have, and download a new or an older backup"
            );
        }

        // The manifest is last, so an interrupted download lists no backup.
        ParallelOptions options = new() { MaxDegreeOfParallelism = ConcurrentObjects, CancellationToken = session.Cancel };
        await Parallel.ForEachAsync(keys.SkipLast(1), options, (key, cancel) => CopyAsync(client, request.Url, key, folder, cancel));
        await CopyAsync(client, request.Url, keys[^1], folder, session.Cancel);
        BackupOutput.WriteNotices(session, "warning", job.Warnings);
        if (archive is not null)
        {
            await DirectoryArchive.WriteAsync(staging!.List(), archive, session.Cancel);
            return ExitCode.Ok;
        }

        session.Results.Write(
            new CommandResult(
                new JsonObject
                {
                    ["backupId"] = request.BackupId,
                    ["timeMs"] = job.TimeMs,
                    ["objects"] = keys.Count,
                },
                new ResultTable("BACKUP", "TIME", "OBJECTS").Add(request.BackupId, BackupOutput.TimeOf(job.TimeMs), $"{keys.Count}")
            )
        );

        return ExitCode.Ok;
    }

    private static async ValueTask CopyAsync(GoQueueClient client, string url, string key, string folder, CancellationToken cancel)
    {
        if (ObjectKey.Validate(key) is { } invalid)
        {
            throw CommandFailure.Refused($"the server's response is invalid: {invalid.Detail}", "check the server's address");
        }

        string path = Path.Combine(folder, key);
        PrivateFiles.CreateDirectory(Path.GetDirectoryName(path)!);
        await using FileStream file = PrivateFiles.OpenWrite(path, FileMode.CreateNew);
        BackupsDownloadRequest request = new() { Url = url, Key = key };
        while (await client.Backups.DownloadAsync(request, cancel) is { Data.IsEmpty: false } chunk)
        {
            await file.WriteAsync(chunk.Data.Memory, cancel);
            request.Position += chunk.Data.Length;
        }

        file.Flush(flushToDisk: true);
    }
}
