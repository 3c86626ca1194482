using System.Collections.Immutable;
using System.Globalization;
using GoQueue.Sqs.Queues;
using GoQueue.Sqs.Serving;
using GoQueue.Sqs.Wire;

namespace GoQueue.Sqs.Sns.Topics;

/// <summary>The attributes of a topic, with their defaults and valid values.</summary>
internal static class TopicAttributes
{
    public const string FifoTopic = nameof(FifoTopic);
    public const string ContentBasedDeduplication = nameof(ContentBasedDeduplication);
    public const string FifoThroughputScope = nameof(FifoThroughputScope);
    public const string MaximumMessageSize = nameof(MaximumMessageSize);
    public const string SignatureVersion = nameof(SignatureVersion);

    private const int MaxDisplayNameLength = 100;

    /// <summary>It describes HTTP subscriptions, so it has no effect here.</summary>
    private const string DefaultDeliveryPolicy =
        """{"http":{"defaultHealthyRetryPolicy":{"minDelayTarget":20,"maxDelayTarget":20,"numRetries":3,"numMaxDelayRetries":0,"""
        + """
            "numNoDelayRetries":0,"numMinDelayRetries":0,"backoffFunction":"linear"},"disableSubscriptionOverrides":false,
            """
        + """
            "defaultRequestPolicy":{"headerContentType":"text/plain; charset=UTF-8"}}}
            """;

    public static string DefaultOf(string name) =>
        name switch
        {
            ContentBasedDeduplication => "false",
            FifoThroughputScope => "Topic",
            MaximumMessageSize => "262144",
            SignatureVersion => "1",
            _ => string.Empty,
        };

    /// <summary>Validates an attribute other than FifoTopic, and returns the attributes with it. An empty value removes it.</summary>
    public static ImmutableSortedDictionary<string, string> Set(
        SqsCall call,
        ImmutableSortedDictionary<string, string> stored,
        string name,
        string text,
        bool isFifo
    )
    {
        string value = Normalize(name, name == "DisplayName" ? text : text.Trim(), isFifo);
        Encryption.Check(call, name, value);
        return value.Length == 0 ? stored.Remove(name) : stored.SetItem(name, value);
    }

    /// <summary>Returns the result of GetTopicAttributes.</summary>
    public static Dictionary<string, string> Describe(SqsCall call, SnsTopic topic, int subscriptions)
    {
        string arn = SnsTopic.ArnOf(call, topic.Name);
        Dictionary<string, string> all = new(topic.Settings.Attributes, StringComparer.Ordinal)
        {
            ["TopicArn"] = arn,
            ["Owner"] = call.Listener.Account,
            ["SubscriptionsConfirmed"] = subscriptions.ToString(CultureInfo.InvariantCulture),
            ["SubscriptionsPending"] = "0",
            ["SubscriptionsDeleted"] = "0",
            ["EffectiveDeliveryPolicy"] = topic.Settings.Attributes.GetValueOrDefault("DeliveryPolicy", DefaultDeliveryPolicy),
        };
        all.TryAdd("DisplayName", string.Empty);
        all.TryAdd(AttributeRules.Policy, DefaultPolicy(arn, call.Listener.Account));
        if (!call.Caller.HasEncryptedDisks)
        {
            all.Remove(Encryption.KmsMasterKeyId);
        }

        if (topic.IsFifo)
        {
            all[FifoTopic] = "true";
            all[ContentBasedDeduplication] = topic.Attribute(ContentBasedDeduplication);
        }

        return all;
    }

    private static string Normalize(string name, string text, bool isFifo) =>
        name switch
        {
            "DisplayName" when text.Length <= MaxDisplayNameLength && XmlText.IsValid(text) => text,
            "DisplayName" => throw AttributeRules.Invalid(name, $"Must be text of at most {MaxDisplayNameLength} characters."),
            AttributeRules.Policy => QueuePolicy.Normalize(text),
            "DeliveryPolicy" when text.Length == 0 || PolicyText.Parse(text) is not null => text,
            "DeliveryPolicy" => throw AttributeRules.Invalid(name, $"Must be a JSON object of at most {PolicyText.MaxBytes} bytes."),
            SignatureVersion => AttributeRules.Choose(name, text, "1", "2"),
            "TracingConfig" => AttributeRules.Choose(name, text, "PassThrough", "Active"),
            MaximumMessageSize => AttributeRules.Number(name, text, 1024, AttributeRules.MaxMessageBytes),
            ContentBasedDeduplication when isFifo => AttributeRules.Choose(name, text, "false", "true"),
            FifoThroughputScope when isFifo => AttributeRules.Choose(name, text, "Topic", "MessageGroup"),
            ContentBasedDeduplication when text.Equals("false", StringComparison.OrdinalIgnoreCase) => string.Empty,
            ContentBasedDeduplication or FifoThroughputScope => throw AttributeRules.Invalid(name, "Only FIFO topics have this attribute."),
            Encryption.KmsMasterKeyId => text is "{}" or "0" ? string.Empty : text,
            _ when IsUnsupported(name) && text is "" or "{}" or "0" => string.Empty,
            _ when IsUnsupported(name) => throw AttributeRules.Invalid(
                name,
                "This server has no message archives, data protection policies or delivery status logs."
            ),
            _ => throw SnsErrors.Invalid("AttributeName"),
        };

    private static bool IsUnsupported(string name) =>
        name is "ArchivePolicy" or "DataProtectionPolicy"
        || name.EndsWith("FeedbackRoleArn", StringComparison.Ordinal)
        || name.EndsWith("FeedbackSampleRate", StringComparison.Ordinal);

    /// <summary>Terraform and other tools parse the policy of every topic.</summary>
    private static string DefaultPolicy(string arn, string account) =>
        """{"Version":"2008-10-17","Id":"__default_policy_ID","Statement":[{"Sid":"__default_statement_ID","Effect":"Allow","""
        + """
            "Principal":{"AWS":"*"},"Action":["SNS:GetTopicAttributes","SNS:SetTopicAttributes","SNS:AddPermission",
            """
        + """
            "SNS:RemovePermission","SNS:DeleteTopic","SNS:Subscribe","SNS:ListSubscriptionsByTopic","SNS:Publish"],
            """
        + $$$$"""
            "Resource":"{{{{arn}}}}","Condition":{"StringEquals":{"AWS:SourceOwner":"{{{{account}}}}"}}}]}
            """;
}
