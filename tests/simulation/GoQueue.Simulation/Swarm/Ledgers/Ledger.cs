using GoQueue.Simulation.World;

namespace GoQueue.Simulation.Swarm.Ledgers;

/// <summary>
/// Records requests and responses by the serial number of each message. It predicts no delivery, and this namespace uses no code of
/// the broker. The rules run when the groups have drained.
/// </summary>
internal sealed class Ledger(IReadOnlySet<Feature> features, Promises promises, Func<double> now)
{
    public const string Main = "main";
    public const string Bystander = "bystander";
    public const string Kafka = "kafka";

    /// <summary>A group that is declared during the run and never polls. It has no accounts.</summary>
    public const string Late = "late";

    /// <summary>The largest difference between two clocks, in ms.</summary>
    public const double Skew = 30;

    private readonly List<Message> originals = [];
    private readonly List<(string Topic, long End, double Time)> deadLetterEnds = [];
    private readonly List<Call> calls = [];
    private readonly List<Func<Message, IEnumerable<Entry>>> bulk = [];

    public List<Message> Messages { get; } = [];

    public int NextSerial => originals.Count;

    public IReadOnlyList<string> Groups { get; } =
    [
        Main,
        .. features.Contains(Feature.Bystander) ? [Bystander] : Array.Empty<string>(),
        .. features.Contains(Feature.Kafka) ? [Kafka] : Array.Empty<string>(),
    ];

    public Promises Promises => promises;

    public double Now => now();

    /// <summary>The features that took effect on all unsettled messages.</summary>
    public List<(Feature Feature, double Time)> Effects { get; } = [];

    /// <summary>By group, the number of lost messages that its description shows. For the Kafka group, the number that the brokers log.</summary>
    public Dictionary<string, long> ReportedLosses { get; } = [];

    /// <summary>Whether a disk has been full, or a broker has merged its ranges of state records to save memory.</summary>
    public bool WasShort { get; set; }

    public List<(string Group, Call Call)> Resets { get; } = [];

    /// <summary>The redrives of all dead letters. Empty if the broker reports a failed job.</summary>
    public List<Call> Redrives { get; } = [];

    /// <summary>The serial numbers in the second queue of the SNS topic.</summary>
    public List<int> Mirror { get; } = [];

    /// <summary>The final contents of the topic. A parent partition comes before its children.</summary>
    public List<Message> Log { get; } = [];

    public ILookup<string, Message> ByKey { get; private set; } = null!;

    /// <summary>The periods from a backup to the clients' move to its copy.</summary>
    public List<Call> Moves { get; } = [];

    /// <summary>The time from which the topic can have a job history. An upgraded cluster needs its finalization first.</summary>
    public double HistorySince { get; set; }

    /// <summary>The positions of the dead letters that a client has tried to discard.</summary>
    public HashSet<string> Discards { get; } = [];

    /// <summary>The earliest time from which a declared group that never polls can exist.</summary>
    public double LateGroupSince { get; set; } = Call.Never;

    /// <summary>The earliest time from which that group can exist, also as an observer.</summary>
    public double LateGroupCreated { get; set; } = Call.Never;

    public bool Has(Feature feature) => features.Contains(feature);

    public Call Begin()
    {
        calls.Add(new Call(now()));
        return calls[^1];
    }

    public void Add(Message message)
    {
        originals.Add(message);
        Messages.Add(message);
    }

    /// <summary>Adds a purge or a reset. Its entries are computed at the end, when the positions are known.</summary>
    public void AddBulk(Func<Message, IEnumerable<Entry>> entriesOf) => bulk.Add(entriesOf);

    /// <summary>Returns the message of a record of the topic.</summary>
    public Message Locate(SeenRecord record)
    {
        Message message = Find(record.Serial, record.Headers.GetValueOrDefault("goqueue-redriven-from", ""), record.Time);
        Locate(message, record.Partition, record.Offset);
        SimulationFailure.Unless(
            message.IsOfSqs
                ? !Has(Feature.KeyOrder) || record.Key == message.Key
                : record.Key == message.Key && record.Headers.GetValueOrDefault("serial") == $"{message.Serial}",
            "W4",
            $"a message has another key or header: {record.Key} for {message}"
        );
        if (message.Origin.Length > 0)
        {
            // Only a copy in a compacted topic keeps the rest of its TTL.
            message.Ttl = record.Headers.TryGetValue("goqueue-ttl-ms", out string? ttl) ? int.Parse(ttl) : null;
        }

        return message;
    }

    public void Locate(Message message, int partition, long offset)
    {
        message.Position ??= (partition, offset);
        message.LocatedAt = Math.Min(message.LocatedAt, now());
        SimulationFailure.Unless(message.Position == (partition, offset), "W2", $"a duplicate is at {partition}/{offset}: {message}");
    }

    /// <summary>Records that the dead letters below an offset are committed.</summary>
    public void SeeDeadLetters(string topic, long end) => deadLetterEnds.Add((topic, end, now()));

    /// <param name="isPending">False makes the group expect a redriven copy.</param>
    public void AddDeadLetter(string topic, SeenRecord record, bool isPending)
    {
        Message message = Find(record.Serial, record.Headers.GetValueOrDefault("goqueue-redriven-from", ""), 0);
        string group = GroupOf(record.Headers["goqueue-dlq-group"]);

        // The timestamp precedes the commit.
        double seen = deadLetterEnds
            .Where(one => one.Topic == topic && one.End > record.Offset)
            .Select(static one => one.Time)
            .FirstOrDefault(now());
        bool isOfOriginal = Has(Feature.Restore) && !record.Headers["goqueue-dlq-source"].StartsWith("copy", StringComparison.Ordinal);
        Call call = new(record.Time - Skew) { End = Allowance.AfterBackup.If(isOfOriginal && seen >= Moves[^1].Start) ? Call.Never : seen };
        message.Entries.Add(
            new Entry(group, Step.DeadLettered, call)
            {
                Text = record.Headers["goqueue-dlq-reason"],
                Attempt = int.Parse(record.Headers["goqueue-dlq-attempts"]),
                IsTransactional = true,
            }
        );
        message.Effects.Add((Feature.DeadLetter, record.Time));

        // A redrive to a compacted topic leaves out the values that are no longer current.
        SimulationFailure.Unless(
            !isPending
                || group != Main
                || isOfOriginal
                || Has(Feature.Compaction)
                || !Redrives.Exists(one => one.IsConfirmed && call.Precedes(one)),
            "W1",
            $"a redrive has left out a dead letter: {message}"
        );
        string position = $"{topic}/{record.Partition}/{record.Offset}";
        if (!isPending && (!Discards.Contains(position) || Messages.Exists(one => one.Origin == position && one.Serial == record.Serial)))
        {
            Message copy = Find(record.Serial, position, record.Time);
            copy.Target = group;
            copy.Publish.End = Math.Min(copy.LocatedAt, now());
            copy.Effects.Add((Feature.Redrive, copy.Publish.Start));
            message.Effects.Add((Feature.Redrive, copy.Publish.Start));
        }
    }

    /// <summary>Returns the ledger's name of a group. The group of an SQS queue is named after its topic.</summary>
    public static string GroupOf(string name) => name.EndsWith(".sqs", StringComparison.Ordinal) ? Main : name;

    /// <summary>Records a forced promotion. Everything after its backup may be undone, and offsets may be used again.</summary>
    public void Cut(double time)
    {
        Messages.RemoveAll(one => one.Origin.Length > 0 && one.LocatedAt > time && one.Entries.Count == 0);
        foreach (Message message in Messages)
        {
            message.IsCut = message.Publish.IsConfirmed && message.Publish.End > time;
            message.IsDuplicate &= message.Publish.End <= time;
            message.Entries.RemoveAll(one => one.Step is Step.Delivered or Step.Reported or Step.Observed && one.Call.End > time);
            if (message.DeletedAt > time)
            {
                message.DeletedAt = Call.Never;
            }

            if (message.LocatedAt > time)
            {
                message.Position = null;
                message.LocatedAt = Call.Never;
            }
        }

        deadLetterEnds.RemoveAll(one => one.Time > time);
        calls.FindAll(call => call.End > time).ForEach(static call => call.End = Call.Never);
    }

    /// <summary>Returns what each group has done with each message. Call it once, at the end.</summary>
    public List<Account> Close()
    {
        Messages.ForEach(message => message.Entries.AddRange(bulk.SelectMany(entriesOf => entriesOf(message))));
        ByKey = Messages.ToLookup(static one => one.Key, StringComparer.Ordinal);
        return [.. Messages.SelectMany(_ => Groups, (message, name) => new Account(this, message, name))];
    }

    private Message Find(int serial, string origin, double time)
    {
        if ((origin.Length == 0 ? originals[serial] : Messages.Find(one => one.Serial == serial && one.Origin == origin)) is { } known)
        {
            return known;
        }

        Message original = originals[serial];
        Messages.Add(
            new Message(serial, original.Key, new Call(time - Skew))
            {
                Origin = origin,
                Ttl = Has(Feature.Compaction) ? original.Ttl : null,
                IsTombstone = original.IsTombstone,
                IsUnique = original.IsUnique,
                MayHaveLostLease = Has(Feature.Faults) || Moves.Count > 0,
                IsOfSqs = original.IsOfSqs,
            }
        );
        return Messages[^1];
    }
}
