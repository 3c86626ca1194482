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
        ledger.Messages.Exists(other =>
            other.Key == message.Key
            && other != message
            && other.Origin.Length == 0
            && !other.Publish.IsRejected
            && !other.Precedes(message)
        );

    /// <summary>Each replica compacts its own log, so a new leader can have a message that its predecessor had removed.</summary>
    public bool MayOutliveCompaction => ledger.Has(Feature.Compaction) && ledger.Has(Feature.Faults) && HasNewerValue;

    /// <summary>Neither compaction nor the retention of an SQS queue waits for a dead letter. The job then fails without one.</summary>
    public bool MayVanishBeforeDeadLetter =>
        !ledger.Log.Contains(Message)
        && ((ledger.Has(Feature.Compaction) && HasNewerValue) || (Uses(Feature.Sqs) && ledger.Has(Feature.Retention)));

    /// <summary>Retention restarts with a restore, so an SQS queue delivers the expired messages that its log still had.</summary>
    public bool MayOutliveExpiry(Call report, Call delivery) =>
        Uses(Feature.Sqs)
        && ledger.Has(Feature.Retention)
        && ledger.Effects.Exists(one => one.Feature == Feature.Restore && report.End <= one.Time && one.Time <= delivery.End);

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
            throw new SimulationFailure(rule, $"{detail.ToString()}\n  group {group}, {message}");
        }
    }
}
