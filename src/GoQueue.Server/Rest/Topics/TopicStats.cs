using System.ComponentModel;
using System.Text.Json.Serialization;
using GoQueue.Core;

namespace GoQueue.Server.Rest.Topics;

/// <summary>Answer of GET /v1/topic/stats.</summary>
internal sealed record TopicStatsAnswer
{
    public required IReadOnlyList<TopicStats> Topics { get; init; }

    [Description("Gets the next page; absent on the last one.")]
    public string? NextPageToken { get; init; }

    [Description("Topics that fit, on all pages.")]
    public required int Total { get; init; }

    [Description("With sort size, busy or idle: topics whose leaders did not all answer in time. They may belong further up than they stand.")]
    public int Unmeasured { get; init; }
}

/// <summary>A topic in a line.</summary>
internal sealed record TopicStats
{
    private readonly Lock gate = new();
    private long messages;
    private long? bytes = 0;
    private long oldest = long.MaxValue;
    private int counted;

    public required string Name { get; init; }

    public required string Id { get; init; }

    [Description("Milliseconds since 1970.")]
    public required long CreatedMs { get; init; }

    public required int Partitions { get; init; }

    public required int ReplicationFactor { get; init; }

    public required string CleanupPolicy { get; init; }

    public required long RetentionMs { get; init; }

    [Description("Partitions that nobody leads: neither read nor written.")]
    public required int Offline { get; init; }

    [Description("Partitions that refuse acks=all.")]
    public required int UnderMinInSync { get; init; }

    [Description("Partitions with fewer replicas in sync than there should be.")]
    public required int UnderReplicated { get; init; }

    [Description("Kept in all partitions, expired ones too. Null when not every leader answered within a second, and for topics behind the first 2000 partitions of a page.")]
    [JsonIgnore(Condition = JsonIgnoreCondition.Never)]
    public long? Messages => counted == Partitions ? messages : null;

    [Description("Of all partitions, each on the disk of its leader; null with messages.")]
    [JsonIgnore(Condition = JsonIgnoreCondition.Never)]
    public long? SizeBytes => counted == Partitions ? bytes : null;

    [Description("When the oldest message that is kept was published, milliseconds since 1970, about: that of the first batch. Null without messages, too.")]
    [JsonIgnore(Condition = JsonIgnoreCondition.Never)]
    public long? OldestMs => counted == Partitions && oldest != long.MaxValue ? oldest : null;

    [Description("With sort busy: messages that are kept and have a timestamp of the last hour. Absent when not every leader answered.")]
    public long? LastHourMessages { get; init; }

    [Description("With sort idle: the timestamp of what was written last, be it a message or the progress of a group; milliseconds since 1970. Absent when nothing is kept, and when not every leader answered.")]
    public long? LastUsedMs { get; init; }

    /// <summary>Any thread.</summary>
    public void Add(long inPartition, Result<long> size, UnixMillis? first)
    {
        lock (gate)
        {
            messages += inPartition;
            bytes = size.IsOk ? bytes + size.Value : null; // an older node does not say
            oldest = Math.Min(oldest, first?.Value ?? long.MaxValue);
            counted++;
        }
    }
}
