using System.Globalization;
using GoQueue.Cli.Cluster;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;
using GoQueue.Cli.Output;
using GoQueue.Contracts.V1;

namespace GoQueue.Cli.Backups;

/// <summary>Shows the progress and the result of backup jobs.</summary>
internal static class BackupOutput
{
    public static Action<BackupJob> Progress(Session session) =>
        job =>
            session.Notices.Info(
                job.BackupId.Length > 0 ? $"copying backup {job.BackupId} from {job.Url}: {job.LocalBytes >> 20} MiB done"
                : job.Partitions == 0 ? "in progress; no partition is done yet"
                : $"{job.PartitionsDone} of {job.Partitions} partitions done"
            );

    /// <param name="whenDamaged">The exit code if the job reports damage.</param>
    public static ExitCode Write(Session session, BackupJob job, ExitCode whenDamaged)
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
        WriteNotices(session, "warning", job.Warnings);
        WriteNotices(session, "problem", job.Damage);
        return job.Damage.Count > 0 ? whenDamaged : ExitCode.Ok;
    }

    /// <summary>Shows the result of a job that describes no backup.</summary>
    public static ExitCode WriteBrief(Session session, BackupJob job, string property, string value)
    {
        ResultTable facts = new ResultTable("PROPERTY", "VALUE").Add("url", job.Url).Add(property, value);
        session.Results.Write(new CommandResult(ClusterResult.Document(job), facts));
        WriteNotices(session, "warning", job.Warnings);
        return ExitCode.Ok;
    }

    public static void WriteNotices(Session session, string label, IEnumerable<string> texts)
    {
        foreach (string text in texts)
        {
            session.Notices.Info($"{label}: {text}");
        }
    }

    public static string TimeOf(long millis) =>
        millis == 0 ? "-" : DateTimeOffset.FromUnixTimeMilliseconds(millis).ToString("u", CultureInfo.InvariantCulture);
}
