using System.ComponentModel;
using System.Text.Json.Serialization;
using GoQueue.Core;

namespace GoQueue.Server.Api.Topics;

/// <summary>The response of GET /v1/topic/stats.</summary>
internal sealed record TopicStatsAnswer
{
    public required IReadOnlyList<TopicStats> Topics { get; init; }

    [Description("Token for the next page; absent on the last page.")]
    public string? NextPageToken { get; init; }

    [Description("Number of matching topics across all pages.")]
    public required int Total { get; init; }

    [Description("With sort size, busy or idle: topics for which some leaders did not respond in time. They may be ranked too low.")]
    public int Unmeasured { get; init; }
}

/// <summary>Summary statistics of a topic.</summary>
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

    [Description("Partitions without a leader, which cannot be read or written.")]
    public required int Offline { get; init; }

    [Description("Partitions that reject acks=all.")]
    public required int UnderMinInSync { get; init; }

    [Description("Partitions with a replica out of sync.")]
    public required int UnderReplicated { get; init; }

    [Description(
        "Messages retained in all partitions, including expired ones. Null if a leader did not respond within a second, and for topics "
            + "after the first 2000 partitions of a page."
    )]
    [JsonIgnore(Condition = JsonIgnoreCondition.Never)]
    public long? Messages => counted == Partitions ? messages : null;

    [Description("Total size of all partitions on their leaders' disks; null whenever messages is null.")]
    [JsonIgnore(Condition = JsonIgnoreCondition.Never)]
    public long? SizeBytes => counted == Partitions ? bytes : null;

    [Description(
        "Approximate publish time of the oldest retained message (that of the first batch), in milliseconds since 1970. Also null if "
            + "there are no messages."
    )]
    [JsonIgnore(Condition = JsonIgnoreCondition.Never)]
    public long? OldestMs => counted == Partitions && oldest != long.MaxValue ? oldest : null;

    [Description("With sort busy: retained messages with a timestamp in the last hour. Absent if a leader did not respond.")]
    public long? LastHourMessages { get; init; }

    [Description(
        "With sort idle: the timestamp of the last write, either a message or group progress, in milliseconds since 1970. Absent if "
            + "the topic is empty or a leader did not respond."
    )]
    public long? LastUsedMs { get; init; }

    /// <summary>Adds one partition's values. Thread-safe.</summary>
    public void Add(long inPartition, Result<long> size, UnixMillis? first)
    {
        lock (gate)
        {
            messages += inPartition;
            bytes = size.IsOk ? bytes + size.Value : null; // older nodes do not report the size
            oldest = Math.Min(oldest, first?.Value ?? long.MaxValue);
            counted++;
        }
    }
}
