using GoQueue.History.Checking.Facts;
using GoQueue.History.Events;
using GoQueue.History.Format;

namespace GoQueue.History.Checking;

/// <summary>What the checks of one history share.</summary>
internal sealed class CheckContext
{
    private readonly Dictionary<string, TopicConfiguration> topics;

    public CheckContext(CheckOptions options)
    {
        Options = options;
        Findings = new Findings(options.MaxEvidence);
        Transactions = new TransactionTable(this);
        topics = options.Configuration.Topics.ToDictionary(static topic => topic.Name, StringComparer.Ordinal);
    }

    public CheckOptions Options { get; }

    public RunConfiguration Configuration => Options.Configuration;

    public Findings Findings { get; }

    public PartitionTable Partitions { get; } = new();

    public MessageTable Messages { get; } = new();

    public TransactionTable Transactions { get; }

    public NameTable Keys { get; } = new();

    public FaultClock Faults { get; } = new();

    public LeaderTimes Leaders { get; } = new();

    public List<RecordedPurge> Purges { get; } = [];

    /// <summary>The jobs that may be cancelled, with the event of the first success; the maximum value without one.</summary>
    public Dictionary<(string Topic, string Group, MessageId Message), long> Cancellations { get; } = [];

    public List<LastingOutage> Outages { get; } = [];

    /// <summary>Reasons why the verdict is at best unknown.</summary>
    public List<string> Doubts { get; } = [];

    /// <summary>Time of the newest event.</summary>
    public long Now { get; set; }

    public TopicConfiguration? Topic(string name) => topics.GetValueOrDefault(name);

    public TopicConfiguration? TopicOf(int partition) => Topic(Partitions.Name(partition).Topic);

    /// <summary>Returns whether the filter of the topic's groups rejects a message with this key number.</summary>
    public bool IsFiltered(string topic, int key) => Topic(topic)?.Policy?.MatchingKeys?.Any(match => Keys.Number(match) == key) is false;

    public bool IsCompacted(int partition) => TopicOf(partition)?.Cleanup == TopicCleanup.Compact;

    public bool FreesSettled(int partition) => TopicOf(partition)?.Cleanup == TopicCleanup.Release;

    /// <summary>Milliseconds of a bound as nanoseconds.</summary>
    public static long Nanos(long millis) => millis * 1_000_000;
}
