using System.Text.Json.Nodes;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Groups;
using GoQueue.Sqs.Queues;
using GoQueue.Sqs.Serving;
using GoQueue.Sqs.Sns.Subscriptions;
using GoQueue.Sqs.Wire;

namespace GoQueue.Sqs.Sns.Topics;

/// <summary>CreateTopic, DeleteTopic, ListTopics, GetTopicAttributes and SetTopicAttributes.</summary>
internal static class TopicApi
{
    public static async Task CreateAsync(SqsCall call)
    {
        string name = call.Parameters.Text("Name") ?? string.Empty;
        Dictionary<string, string> given = new(call.Parameters.TextMap("Attributes"), StringComparer.Ordinal);
        bool wantsFifo =
            given.Remove(TopicAttributes.FifoTopic, out string? fifo)
            && AttributeRules.Choose(TopicAttributes.FifoTopic, fifo.Trim(), "false", "true") == "true";
        if (!SnsTopic.IsName(name) || QueueSettings.IsFifo(name) != wantsFifo)
        {
            throw SnsErrors.Invalid("Topic Name");
        }

        given.TryAdd("DataProtectionPolicy", call.Parameters.Text("DataProtectionPolicy") ?? string.Empty);
        SnsTopicSettings wanted = SnsTopicSettings.Empty with
        {
            Attributes = given.Aggregate(SnsTopicSettings.Empty.Attributes, (all, one) =>
                TopicAttributes.Set(call, all, one.Key, one.Value, wantsFifo)
            ),
            Tags = TopicTagApi.Add(call, SnsTopicSettings.Empty.Tags),
        };
        SnsTopic topic = await SnsTopic.FindAsync(call, name, AccessActions.Describe) ?? await AddAsync(call, name, wanted);
        if (wanted.Attributes.Any(one => !IsSame(one.Value, topic.Attribute(one.Key))))
        {
            throw SnsErrors.Invalid("Attributes Reason: Topic already exists with different attributes");
        }

        if (wanted.Tags.Any(tag => !topic.Settings.Tags.Contains(tag)))
        {
            throw SnsErrors.Invalid("Tags Reason: Topic already exists with different tags");
        }

        call.Response.Write("TopicArn", SnsTopic.ArnOf(call, name));
    }

    /// <summary>As at AWS, deleting a topic that does not exist succeeds.</summary>
    public static async Task DeleteAsync(SqsCall call)
    {
        if (await SnsTopic.FindAsync(call, SnsTopic.NameOf(call), AccessActions.Delete) is { Group: var group })
        {
            SqsException.ThrowIfFailed(await SnsTopicDeletion.RunAsync(call.Broker, group));
        }
    }

    public static async Task ListAsync(SqsCall call)
    {
        await call.CatchUpAsync();
        ArnPages.Write(
            call,
            "Topics",
            SnsTopic.Visible(call).Select(topic => SnsTopic.ArnOf(call, topic.Name)),
            static arn => arn,
            arn => call.Response.Write("TopicArn", arn)
        );
    }

    public static async Task GetAttributesAsync(SqsCall call)
    {
        SnsTopic topic = await SnsTopic.OpenAsync(call, SnsTopic.NameOf(call), AccessActions.Describe);
        int subscriptions = topic.Settings.Subscriptions.Count(one => SubscriptionApi.IsVisible(call, one.Queue));
        call.Response.WriteMap("Attributes", "entry", "key", TopicAttributes.Describe(call, topic, subscriptions));
    }

    public static async Task SetAttributeAsync(SqsCall call)
    {
        SnsTopic topic = await SnsTopic.OpenAsync(call, SnsTopic.NameOf(call), AccessActions.Alter);
        string name = call.Parameters.Text("AttributeName") ?? string.Empty;
        string text = call.Parameters.Text("AttributeValue") ?? string.Empty;
        await topic.ChangeAsync(call, stored =>
            stored with
            {
                Attributes = TopicAttributes.Set(call, stored.Attributes, name, text, topic.IsFifo),
            }
        );
    }

    /// <summary>Compares two values of an attribute. Policies can differ in their spacing and in the order of their keys.</summary>
    public static bool IsSame(string one, string other) =>
        one == other || (PolicyText.Parse(one) is { } policy && JsonNode.DeepEquals(policy, PolicyText.Parse(other)));

    private static Task<SnsTopic> AddAsync(SqsCall call, string name, SnsTopicSettings wanted)
    {
        SnsTopic.Authorize(call, name, AccessActions.Create);
        int excess = SnsTopic.GroupOf(call, name).Length - GroupName.MaxLength;
        return call.Image.Level < FeatureLevel.SnsTopics
                ? throw SnsErrors.Of(
                    "InvalidAction",
                    "Topics are available once every node runs this release and the upgrade is finalized."
                )
            : excess > 0 ? throw SnsErrors.Invalid($"Topic Name Reason: This server allows at most {name.Length - excess} characters")
            : SnsTopic.StoreAsync(call, name, stored => stored ?? wanted);
    }
}
