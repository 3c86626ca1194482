using System.Text.Json;
using System.Text.Json.Serialization;
using GoQueue.Core;
using GoQueue.Metadata.Jobs;

namespace GoQueue.Broker.Redriving;

/// <summary>Dead letters that are sent again, or are to be: the document of a job, in JSON.</summary>
public sealed record Redrive
{
    /// <summary>Of the job.</summary>
    [JsonIgnore]
    public long Id { get; init; }

    /// <summary>Of the job as it was read.</summary>
    [JsonIgnore]
    public long Version { get; init; }

    /// <summary>Of the dead letters.</summary>
    public required Guid TopicId { get; init; }

    public required string Topic { get; init; }

    public required RedriveChoice Choice { get; init; }

    public required IReadOnlyList<RedriveTarget> Targets { get; init; }

    /// <summary>Stay: not asked for, or with nowhere to go.</summary>
    public long Left { get; init; }

    /// <summary>Stay: sent again too often before.</summary>
    public long TooOften { get; init; }

    /// <summary>Offsets that the plan has not looked at.</summary>
    public long Unread { get; init; }

    public RedriveState State { get; init; }

    public long Sent { get; init; }

    /// <summary>Why it has failed, or what it waits for.</summary>
    public string? Error { get; init; }

    /// <summary>Who planned it.</summary>
    public string User { get; init; } = string.Empty;

    public long PlannedMs { get; init; }

    public long ChangedMs { get; init; }

    /// <summary>To be sent in all.</summary>
    [JsonIgnore]
    public long Letters => Math.Min(Found, Choice.Max ?? long.MaxValue);

    /// <summary>That fitted when it was planned.</summary>
    [JsonIgnore]
    internal long Found => Targets.Sum(static target => target.Letters);

    /// <summary>Null for a job of another kind.</summary>
    public static Redrive? Of(JobImage job)
    {
        try
        {
            return JsonSerializer.Deserialize(job.Document, RedriveJson.Default.Redrive) is { } read ? read with { Id = job.Id, Version = job.Version } : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    internal string ToDocument() => JsonSerializer.Serialize(this, RedriveJson.Default.Redrive);
}

/// <param name="Topic">Where to.</param>
public sealed record RedriveTarget(string Topic, long Letters);

/// <summary>What becomes of a redrive.</summary>
/// <remarks>
/// <code>
/// planned, paused, failed --start--> running --> done, failed
/// running --pause--> paused
/// all but done --cancel--> cancelled
/// </code>
/// </remarks>
[JsonConverter(typeof(JsonStringEnumConverter<RedriveState>))]
public enum RedriveState
{
    Planned,
    Running,
    Paused,
    Done,
    Cancelled,
    Failed,
}

[JsonSourceGenerationOptions(DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(Redrive))]
internal sealed partial class RedriveJson : JsonSerializerContext;
