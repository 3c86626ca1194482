using GoQueue.Metadata.Topics;

namespace GoQueue.Kafka.Topics;

/// <summary>Maps Confluent's and Redpanda's schema validation configs to the settings schemaValidation and schemaSubject.</summary>
internal static class SchemaConfigs
{
    private const string ConfluentPackage = "io.confluent.kafka.serializers.subject.";

    private static readonly SchemaSubject DefaultSubject = new(SubjectStrategy.TopicName);

    /// <summary>Only Confluent's names are listed, so that a tool that writes back all configs sends each setting once.</summary>
    public static IReadOnlyList<TopicConfig> All { get; } =
    [
        ValueValidation("confluent.value.schema.validation"),
        Strategy("confluent.value.subject.name.strategy", ConfluentPackage),
        KeyValidation("confluent.key.schema.validation"),
        ValueValidation("redpanda.value.schema.id.validation") with
        {
            IsListed = false,
        },
        Strategy("redpanda.value.subject.name.strategy", string.Empty) with
        {
            IsListed = false,
        },
        KeyValidation("redpanda.key.schema.id.validation"),
    ];

    /// <summary>Applies the rules that depend on both settings. Call after all configs of a request are in the patch.</summary>
    public static TopicSettingsPatch Complete(TopicSettingsPatch patch, TopicSettings current)
    {
        // A topic in warn mode reports false, and writing that value back must not change the mode.
        if (patch.SchemaValidation == SchemaValidation.Off && current.SchemaValidation == SchemaValidation.Warn)
        {
            patch = patch with { SchemaValidation = null };
        }

        if (current.SchemaSubject != SchemaSubject.Any)
        {
            return patch;
        }

        // The default strategy is stored when validation is enabled. Until then, the topic does not need format level 2.
        bool isOff = (patch.SchemaValidation ?? current.SchemaValidation) == SchemaValidation.Off;
        return patch.SchemaValidation == SchemaValidation.Enforce ? patch with { SchemaSubject = patch.SchemaSubject ?? DefaultSubject }
            : isOff && patch.SchemaSubject == DefaultSubject ? patch with { SchemaSubject = null }
            : patch;
    }

    private static TopicConfig ValueValidation(string name) =>
        new(
            name,
            TopicConfig.Boolean,
            static topic => topic.SchemaValidation == SchemaValidation.Enforce ? "true" : "false",
            static (patch, text) =>
                bool.TryParse(text, out bool isOn)
                    ? patch with
                    {
                        SchemaValidation = isOn ? SchemaValidation.Enforce : SchemaValidation.Off,
                    }
                    : null
        );

    /// <summary>The broker does not validate keys, so only false is accepted.</summary>
    private static TopicConfig KeyValidation(string name) =>
        new(name, TopicConfig.Boolean, static _ => "false", static (patch, text) => bool.TryParse(text, out bool on) && !on ? patch : null)
        {
            IsListed = false,
        };

    private static TopicConfig Strategy(string name, string package) =>
        new(
            name,
            TopicConfig.Text,
            topic =>
                topic.SchemaSubject.Strategy switch
                {
                    SubjectStrategy.Any when topic.SchemaValidation == SchemaValidation.Off =>
                        $"{package}{DefaultSubject.Strategy}Strategy",
                    SubjectStrategy.Any or SubjectStrategy.Fixed => topic.SchemaSubject.ToString(),
                    _ => $"{package}{topic.SchemaSubject.Strategy}Strategy",
                },
            static (patch, text) =>
            {
                string value = text.StartsWith(ConfluentPackage, StringComparison.Ordinal) ? text[ConfluentPackage.Length..] : text;
                return SchemaSubject.TryParse(value, out SchemaSubject subject) ? patch with { SchemaSubject = subject } : null;
            }
        );
}
