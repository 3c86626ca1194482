using System.Runtime.CompilerServices;
using GoQueue.Simulation.World;

namespace GoQueue.Simulation.Swarm.Ledgers;

/// <summary>The entries of one message in one group that may have taken effect.</summary>
internal sealed class Account(Ledger ledger, Message message, string group)
{
    public Message Message => message;

    public string Group => group;

    public List<Entry> Entries { get; } = message.Entries.FindAll(one => one.Group == group && !one.Call.IsRejected);

    /// <summary>Whether the group must process the message. A delivery proves a publish whose response was lost.</summary>
    public bool IsOwed =>
        !message.Publish.IsRejected
        && (
            message.Origin.Length > 0
                ? message.Target == group
                : message.Publish.IsConfirmed || message.IsCut || (group != Ledger.Kafka && Has(Step.Delivered))
        );

    /// <summary>The time of the last reset that has certainly replayed the message.</summary>
    public double OwedSince =>
        Of(Step.Replayed).Where(static one => one.IsCertain).Select(static one => one.Call.Start).DefaultIfEmpty().Max();

    public Excuse? Excuse { get; set; }

    /// <summary>Without a job history, a skipped job is also reported as finished.</summary>
    public bool HasHistory => Uses(Feature.Unique) && message.Publish.Start >= ledger.HistorySince;

    public bool HasNewerValue =>
        ledger
            .ByKey[message.Key]
            .Any(other =>
                other != message && other.Origin.Length == 0 && !other.Publish.IsRejected && !other.Precedes(message) && MayBeStored(other)
            );

    /// <summary>A group that commits offsets misses only a replaced delayed message. The successor must have reached the log.</summary>
    public bool MayBeReplaced =>
        (message.Due is not null || (group != Ledger.Kafka && !Uses(Feature.Exclusive)))
        && ledger.ByKey[message.Key].Any(other => other.MayReplace(message) && (other.Due is not null || MayBeStored(other)));

    /// <summary>The latest time at which the group can have given up the message.</summary>
    public double GivenUpBy =>
        Of(Step.Observed)
            .Where(_ => !Has(Step.Replayed))
            .Select(static one => one.Call.End)
            .Append(message.DeletedAt)
            .Append(ledger.Now)
            .Min();

    /// <summary>Whether a confirmed reject or last nack is in effect at the end.</summary>
    public bool HasFinalFailure =>
        Of(Step.Rejected).Any(one => one.IsCertain && !May(Step.Replayed, one.Call.Start))
        || NacksBefore(new Call(ledger.Now)) >= ledger.Promises.MaxAttempts;

    /// <summary>Each replica compacts its own log, so a new leader can have a message that its predecessor had removed.</summary>
    public bool MayOutliveCompaction => Allowance.ReplicaCompaction.If(ledger.Has(Feature.Faults) && MayBeCompactedBy(ledger.Now));

    public bool MayVanishBeforeDeadLetter =>
        Allowance.QueueRetention.If(Uses(Feature.Sqs) && MayBeDeletedBy(GivenUpBy))
        || Allowance.FailedWithoutCopy.If(
            !HasFinalFailure && (MayBeCompactedBy(GivenUpBy) || (Has(Step.Purged) && message.DeletedAt < Call.Never))
        );

    /// <summary>Retention restarts with a restore, so an SQS queue delivers the expired messages that its log still had.</summary>
    public bool MayOutliveExpiry(Call report, Call delivery) =>
        Allowance.RestoredExpiry.If(
            Uses(Feature.Sqs)
                && MayBeDeletedBy(report.End)
                && ledger.Effects.Exists(one => one.Feature == Feature.Restore && report.End <= one.Time && one.Time <= delivery.End)
        );

    /// <summary>A copy that no client has seen has an unknown part of its TTL.</summary>
    public bool MayBeExpiredBy(double time) =>
        message.Earliest + message.Ttl - Ledger.Skew <= time || (message is { Origin.Length: > 0, Position: null, Ttl: not null });

    public bool MayBeDeletedBy(double time) => message.Earliest + ledger.Promises.Retention - Ledger.Skew <= time;

    /// <summary>For compaction, a value that has expired is a tombstone.</summary>
    public bool MayBeCompactedBy(double time)
    {
        double deleted = Math.Min(time, message.CompactedAt) - ledger.Promises.Tombstones;
        return ledger.Has(Feature.Compaction)
            && (ledger.Has(Feature.Faults) || !ledger.Log.Contains(message))
            && (HasNewerValue || (message.IsTombstone && message.Earliest - Ledger.Skew <= deleted) || MayBeExpiredBy(deleted));
    }

    /// <summary>Counts the confirmed nacks that no reset has undone.</summary>
    public int NacksBefore(Call call) =>
        Of(Step.Failed)
            .Count(one =>
                one is { IsSnooze: false, IsCertain: true } && one.Call.Precedes(call) && !May(Step.Replayed, one.Call.Start, call.End)
            );

    public bool Uses(Feature feature) => group == Ledger.Main && ledger.Has(feature);

    public IEnumerable<Entry> Of(Step step) => Entries.Where(one => one.Step == step);

    public bool Has(Step step) => Of(step).Any();

    /// <summary>Returns whether a step may have taken effect within a period.</summary>
    public bool May(Step step, double from, double to = Call.Never) => Of(step).Any(one => one.Call.End >= from && one.Call.Start <= to);

    /// <summary>Returns a confirmed end that is still in effect during a call.</summary>
    public Entry? EndBefore(Call call) =>
        Entries.Find(end =>
            end is { Ends: true, IsCertain: true } && end.Call.Precedes(call) && !May(Step.Replayed, end.Call.Start, call.End)
        );

    public void Require(bool holds, string rule, [InterpolatedStringHandlerArgument(nameof(holds))] ref FailureText detail)
    {
        if (!holds)
        {
            IEnumerable<string> copies = ledger
                .ByKey[message.Key]
                .Where(one => one.Serial == message.Serial && one != message)
                .Select(static one => $"\n  same serial: {one}");
            throw new SimulationFailure(rule, $"{detail.ToString()}\n  group {group}, {message}{string.Concat(copies)}");
        }
    }

    /// <summary>A publish without a response counts only if its message can have left the log before a client saw it.</summary>
    private bool MayBeStored(Message other) =>
        other.Publish.IsConfirmed
        || other.Position is not null
        || other.IsTombstone
        || other.Ttl is not null
        || ledger.Has(Feature.Retention)
        || ledger.Has(Feature.WorkQueue)
        || ledger.Has(Feature.Purge);
}
