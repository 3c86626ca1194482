using GoQueue.Broker.Delivery.Leasing;
using GoQueue.Broker.Delivery.Limits;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Policies;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Partitions.Cursors;

namespace GoQueue.Broker.Delivery.Actions;

/// <summary>The states of a group's jobs in one partition at one moment. It does not know which offsets hold a message.</summary>
/// <param name="Start">The log start offset.</param>
internal sealed record JobSnapshot(TopicPartition Partition, GroupCursor Cursor, Offset Start)
{
    /// <summary>Sorted by offset.</summary>
    public RunningJobs[] Running { get; init; } = [];

    /// <summary>The messages that wait for a per-key limit, sorted by offset.</summary>
    public OffsetRange[] Parked { get; init; } = [];

    /// <summary>Null unless the group has per-key limits. See <see cref="DeliveryLimiter.KeyLimits"/>.</summary>
    public Func<long, Offset, DeliveryLimit>? KeyLimits { get; init; }

    public IReadOnlySet<Offset> Cancelling { get; init; } = new HashSet<Offset>();

    /// <summary>The limit that holds some messages back.</summary>
    public DeliveryLimit Limit { get; init; }

    /// <summary>Whether a group-wide limit holds back every message that is otherwise ready.</summary>
    public bool IsThrottled =>
        Limit
            is DeliveryLimit.Rate
                or DeliveryLimit.Concurrency
                or DeliveryLimit.Coordinator
                or DeliveryLimit.KeyBacklog
                or DeliveryLimit.Memory;

    /// <summary>Describes a message. Its key decides whether it is throttled before a poll has parked it.</summary>
    public Job Describe(in Record record)
    {
        Job job = Describe(record.Offset);
        bool isLimited = KeyLimits is not null && !record.KeyIsNull && job.State is JobState.Waiting or JobState.Throttled;
        return isLimited && KeyLimits!(KeyId.Of(record.Key), record.Offset) is not DeliveryLimit.None and var limit
            ? job with
            {
                State = JobState.Throttled,
                Limit = limit,
            }
            : job;
    }

    /// <summary>Describes the message at an offset.</summary>
    public Job Describe(Offset message)
    {
        FailedMessages? failure = Cursor.FailureOf(message);
        bool isCancelled = Cancelling.Contains(message) || failure is { Kind: FailureKind.Cancelled };
        Job job = new(Partition, message, JobState.Waiting) { Error = failure?.Error };
        if (RunningAt(message) is { } running)
        {
            return job with { State = JobState.Running, Attempts = running.Attempt, Run = running.Run with { IsCancelling = isCancelled } };
        }

        if (isCancelled || message < Start || Cursor.IsSettled(message))
        {
            return isCancelled ? new Job(Partition, message, JobState.Cancelled) : Ended(message);
        }

        if (failure is { } known)
        {
            DeliveryAttempts history = new(0, known.Failures);
            return job with
            {
                State = StateOf(known.Kind),
                Attempts = history.FailureCount,
                NextRun = history.IsRejected ? UnixMillis.None : known.RetryAt, // it is dead once it has a dead letter
            };
        }

        return IsThrottled || IsParked(message) ? job with { State = JobState.Throttled, Limit = Limit } : job;
    }

    /// <summary>Returns the offsets that may have a job in a state other than waiting, in order.</summary>
    /// <param name="errorText">Skips the failed ranges whose error lacks this text.</param>
    public IEnumerable<Offset> Candidates(JobState state, Offset from, string? errorText)
    {
        IEnumerable<OffsetRange> ranges = state switch
        {
            JobState.Running => Running.Select(static one => one.Range),
            JobState.Throttled => Parked,
            _ => Cursor
                .FailuresFrom(Offset.Max(from, Start))
                .Where(run => StateOf(run.Kind) == state && Contains(run.Error, errorText))
                .Select(static run => new OffsetRange(run.First, run.End)),
        };
        foreach (OffsetRange range in ranges)
        {
            for (Offset message = Offset.Max(from, range.First); message < range.End; message = message.Next)
            {
                yield return message;
            }
        }
    }

    /// <summary>Returns the first offset at or after the given one that is neither settled, failed nor running.</summary>
    public Offset NextReady(Offset from)
    {
        while (true)
        {
            from = Cursor.SkipSettled(from);
            if ((Cursor.FailureOf(from)?.End ?? RunningAt(from)?.Range.End) is not { } end)
            {
                return from;
            }

            from = end;
        }
    }

    /// <summary>Counts the failed ranges' messages that are retained and not running. Takes time only for the others.</summary>
    public FailureCounts CountFailures()
    {
        FailureCounts counts = Cursor.FailureCounts;
        IEnumerable<OffsetRange> excluded = Running
            .Select(one => one.Range with { First = Offset.Max(one.Range.First, Start) })
            .Append(new OffsetRange(Offset.Zero, Start));
        foreach (OffsetRange range in excluded)
        {
            foreach (FailedMessages run in FailuresIn(range))
            {
                counts = counts.Add(run.Kind, -Overlap(run, range));
            }
        }

        return counts;
    }

    /// <summary>Counts the parked messages that are neither settled nor failed.</summary>
    public long CountParked() =>
        Parked
            .Where(range => range.End > Start)
            .Sum(range => Math.Max(0, Cursor.CountUnsettledOffsets(range) - FailuresIn(range).Sum(run => Overlap(run, range))));

    public static bool Contains(string? error, string? text) =>
        text is null || error?.Contains(text, StringComparison.OrdinalIgnoreCase) is true;

    public RunningJobs? RunningAt(Offset message) =>
        Running.AsSpan().BinarySearch(new Position(message)) is >= 0 and var at ? Running[at] : null;

    private static JobState StateOf(FailureKind kind) =>
        kind switch
        {
            FailureKind.Failed => JobState.Retrying,
            FailureKind.Snoozed => JobState.Delayed,
            _ => JobState.Cancelled,
        };

    private static long Overlap(in FailedMessages run, OffsetRange range) =>
        Math.Max(0, Offset.Min(run.End, range.End) - Offset.Max(run.First, range.First));

    private IEnumerable<FailedMessages> FailuresIn(OffsetRange range) =>
        Cursor.FailuresFrom(range.First).TakeWhile(run => run.First < range.End);

    private bool IsParked(Offset message) => Parked.AsSpan().BinarySearch(new Position(message)) >= 0;

    /// <summary>A dead job has the position of its copy, because only the dead-letter topic knows whether the copy is still pending.</summary>
    private Job Ended(Offset message) =>
        Cursor.Outcomes.Find(message) switch
        {
            null => new Job(Partition, message, JobState.Finished),
            { Kind: OutcomeKind.DeadLettered } dead => new Job(Partition, message, JobState.Dead)
            {
                DeadLetter = (dead.DeadLetters, dead.CopyOf(message)),
            },
            { Kind: OutcomeKind.Cancelled } => new Job(Partition, message, JobState.Cancelled),
            { Kind: OutcomeKind.Failed } => new Job(Partition, message, JobState.Failed),
            _ => new Job(Partition, message, JobState.Settled),
        };

    private readonly record struct Position(Offset Message) : IComparable<OffsetRange>, IComparable<RunningJobs>
    {
        public int CompareTo(OffsetRange other) =>
            Message < other.First ? -1
            : Message >= other.End ? 1
            : 0;

        public int CompareTo(RunningJobs? other) => CompareTo(other!.Range);
    }
}

/// <summary>Consecutive messages of one lease.</summary>
internal sealed record RunningJobs(OffsetRange Range, int Attempt, JobRun Run)
{
    public static RunningJobs Of(Lease lease, TimeSpan now)
    {
        long age = lease.StartedAt is { } start ? (long)(now - start).TotalMilliseconds : -1;
        long left = lease.ExpiresAt == TimeSpan.MaxValue ? -1 : (long)Math.Max(0, (lease.ExpiresAt - now).TotalMilliseconds);
        JobRun run = new(NameOf(lease.Consumer), age, left, lease.Progress, IsCancelling: false);
        return new(new OffsetRange(lease.First, lease.End), lease.History.Deliveries, run);
    }

    public static RunningJobs InTransaction(OffsetRange range) =>
        new(range, 0, new JobRun(string.Empty, -1, -1, null, IsCancelling: false));

    /// <summary>The empty name is reserved for a transaction.</summary>
    public static string NameOf(string consumer) => consumer.Length > 0 ? consumer : "unnamed";
}
