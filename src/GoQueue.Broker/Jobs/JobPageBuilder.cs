using System.Text;
using GoQueue.Broker.Delivery.Actions;
using GoQueue.Broker.Groups;
using GoQueue.Core.Records;

namespace GoQueue.Broker.Jobs;

/// <summary>Collects the jobs of one partition that match a query, up to a number and a size. Not thread-safe.</summary>
internal sealed class JobPageBuilder(JobQuery query, JobReader reader)
{
    /// <summary>A page ends after this many bytes of messages and errors.</summary>
    public const int MaxBytes = 1 << 20;

    private readonly byte[]? key = query.Selection.Key is { } text ? Encoding.UTF8.GetBytes(text) : null;
    private readonly byte[]? type = query.Selection.Type is { } text ? Encoding.UTF8.GetBytes(text) : null;

    private long bytes;

    public List<Job> Jobs { get; } = [];

    public bool IsFull => Jobs.Count >= query.Selection.MaxJobs || bytes >= MaxBytes;

    public static long SizeOf(Job job) =>
        (job.Error?.Length ?? 0)
        + (job.Result?.Length ?? 0)
        + (
            job.Message is { } message
                ? (message.Key?.Length ?? 0)
                    + (message.Value?.Length ?? 0)
                    + message.Headers.Sum(static header => header.Key.Length + header.Value.Length)
                : 0
        );

    /// <summary>Adds a job if it matches. Returns false if it matches but the page is full.</summary>
    public bool Offer(Job job, in Record record, PriorityLane lane)
    {
        if (!Matches(job) || !Matches(record))
        {
            return true;
        }

        if (IsFull)
        {
            return false;
        }

        Jobs.Add(reader.Complete(job, record, lane, query.HasMessages));
        bytes += SizeOf(Jobs[^1]);
        return true;
    }

    public bool Matches(in Record record) =>
        (key is null || (!record.KeyIsNull && record.Key.SequenceEqual(key)))
        && (type is null || (record.Headers.TryGetLast("message-type"u8, out RecordHeaderView header) && header.Value.SequenceEqual(type)));

    public bool Matches(Job job) =>
        (query.IgnoresLimits ? job.State is JobState.Waiting or JobState.Throttled : job.State == query.Selection.State)
        && JobSnapshot.Contains(job.Error, query.Selection.ErrorText);
}
