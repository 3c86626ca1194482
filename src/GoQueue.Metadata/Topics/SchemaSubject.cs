using GoQueue.Metadata.Schemas;

namespace GoQueue.Metadata.Topics;

/// <summary>The topic setting that restricts schema validation to a subject or to a subject name strategy.</summary>
/// <param name="Name">The subject of <see cref="SubjectStrategy.Fixed"/>, without a tenant prefix. Otherwise null.</param>
public readonly record struct SchemaSubject(SubjectStrategy Strategy, string? Name = null)
{
    public const string Expected = "use any, topic-name, record-name, topic-record-name, or subject:NAME with a valid subject name";

    private const string FixedPrefix = "subject:";

    public static SchemaSubject Any => default;

    public bool UsesRecordName => Strategy is SubjectStrategy.RecordName or SubjectStrategy.TopicRecordName;

    public bool IsValid =>
        Strategy == SubjectStrategy.Fixed
            ? Name is not null && SubjectName.Validate(Name) is null
            : Name is null && Enum.IsDefined(Strategy);

    /// <summary>Also accepts the names that Kafka serializers use, such as TopicNameStrategy. Only a subject is case-sensitive.</summary>
    public static bool TryParse(string text, out SchemaSubject subject)
    {
        string trimmed = text.Trim();
        SchemaSubject? parsed = trimmed.ToLowerInvariant() switch
        {
            "any" => Any,
            "topic-name" or "topicnamestrategy" => new SchemaSubject(SubjectStrategy.TopicName),
            "record-name" or "recordnamestrategy" => new SchemaSubject(SubjectStrategy.RecordName),
            "topic-record-name" or "topicrecordnamestrategy" => new SchemaSubject(SubjectStrategy.TopicRecordName),
            _ when trimmed.StartsWith(FixedPrefix, StringComparison.OrdinalIgnoreCase) => new SchemaSubject(
                SubjectStrategy.Fixed,
                trimmed[FixedPrefix.Length..].TrimStart()
            ),
            _ => null,
        };
        subject = parsed.GetValueOrDefault();
        return parsed is { IsValid: true };
    }

    /// <summary>Returns the required subject, or null if any subject is allowed or a required record name is missing.</summary>
    /// <param name="topic">The topic name without a tenant prefix. The result has none either.</param>
    public string? Resolve(string topic, string? recordName) =>
        Strategy switch
        {
            SubjectStrategy.TopicName => $"{topic}-value",
            SubjectStrategy.RecordName => recordName,
            SubjectStrategy.TopicRecordName => recordName is null ? null : $"{topic}-{recordName}",
            _ => Name,
        };

    public override string ToString() =>
        Strategy switch
        {
            SubjectStrategy.Any => "any",
            SubjectStrategy.TopicName => "topic-name",
            SubjectStrategy.RecordName => "record-name",
            SubjectStrategy.TopicRecordName => "topic-record-name",
            _ => FixedPrefix + Name,
        };
}
