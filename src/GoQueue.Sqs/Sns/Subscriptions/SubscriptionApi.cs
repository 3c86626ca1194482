using GoQueue.Metadata.Access;
using GoQueue.Metadata.Groups;
using GoQueue.Sqs.Queues;
using GoQueue.Sqs.Serving;
using GoQueue.Sqs.Sns.Topics;
using GoQueue.Sqs.Wire;

namespace GoQueue.Sqs.Sns.Subscriptions;

/// <summary>The operations on subscriptions. Responses omit the queues that the caller may not describe.</summary>
internal static class SubscriptionApi
{
    private const string Protocol = "sqs";

    public static async Task SubscribeAsync(SqsCall call)
    {
        string name = SnsTopic.NameOf(call);
        SnsTopic topic = await OpenForChangeAsync(call, name) ?? throw SnsErrors.NoTopic();
        SnsSubscription blank = new(call.Broker.NewId(), QueueOf(call, topic), call.Caller.User);
        SnsSubscription wanted = WithAttributes(blank);
        AuthorizeQueues(call, wanted);
        topic = await topic.ChangeAsync(call, stored => Find(stored) is null ? Add(call, stored, wanted) : stored);

        // As at AWS, only the attributes in the request are compared.
        SnsSubscription subscription = Find(topic.Settings)!;
        call.Response.Write(
            "SubscriptionArn",
            SubscriptionAttributes.AreSame(subscription, WithAttributes(subscription))
                ? ArnOf(call, topic, subscription)
                : throw SnsErrors.Invalid("Attributes Reason: Subscription already exists with different attributes")
        );

        SnsSubscription? Find(SnsTopicSettings settings) => settings.Subscriptions.Find(one => one.Queue == blank.Queue);

        SnsSubscription WithAttributes(SnsSubscription before)
        {
            try
            {
                return SubscriptionAttributes.Apply(call, topic, before, call.Parameters.TextMap("Attributes"));
            }
            catch (SqsException invalid)
            {
                throw SnsErrors.Invalid($"Attributes Reason: {invalid.Message}");
            }
        }
    }

    /// <summary>As at AWS, removing a subscription that does not exist succeeds.</summary>
    public static async Task UnsubscribeAsync(SqsCall call)
    {
        (string name, Guid id) = ParseArn(call);
        await SnsTopic.CatchUpForChangeAsync(call);
        SnsTopic? topic = SnsTopic.Find(call, name);
        SnsSubscription? subscription = topic?.Settings.Subscriptions.Find(one => one.Id == id);
        if (subscription is null)
        {
            SnsTopic.Authorize(call, name, AccessActions.Describe);
            return;
        }

        // The owner of a queue can always stop its deliveries.
        if (call.Caller.IsAllowed(AccessActions.Alter, ResourceKind.Topic, subscription.Queue))
        {
            SqsException.ThrowIfFailed(call.Caller.Authorize(AccessActions.Alter, ResourceKind.Topic, subscription.Queue));
        }
        else
        {
            SnsTopic.Authorize(call, name, AccessActions.Alter);
        }

        topic!.CheckTransport(call);
        await topic.ChangeAsync(call, stored => stored with { Subscriptions = stored.Subscriptions.RemoveAll(one => one.Id == id) });
    }

    public static async Task ListAsync(SqsCall call)
    {
        await call.CatchUpAsync();
        WriteList(call, SnsTopic.Visible(call));
    }

    public static async Task ListByTopicAsync(SqsCall call) =>
        WriteList(call, [await SnsTopic.OpenAsync(call, SnsTopic.NameOf(call), AccessActions.Describe)]);

    public static async Task GetAttributesAsync(SqsCall call)
    {
        (string name, Guid id) = ParseArn(call);
        SnsTopic topic = await SnsTopic.FindAsync(call, name, AccessActions.Describe) ?? throw NoSubscription();
        SnsSubscription subscription = FindVisible(call, topic.Settings, id);
        call.Response.WriteMap(
            "Attributes",
            "entry",
            "key",
            [
                .. Summarize(call, topic, subscription),
                .. SubscriptionAttributes.Describe(call, subscription),
                new("SubscriptionPrincipal", IdentityApi.ArnOf(call, subscription.User)),
                new("PendingConfirmation", "false"),
                new("ConfirmationWasAuthenticated", "true"),
            ]
        );
    }

    public static async Task SetAttributeAsync(SqsCall call)
    {
        (string name, Guid id) = ParseArn(call);
        SnsTopic topic = await OpenForChangeAsync(call, name) ?? throw NoSubscription();
        KeyValuePair<string, string> attribute = new(
            call.Parameters.Text("AttributeName") ?? string.Empty,
            call.Parameters.Text("AttributeValue") ?? string.Empty
        );
        await topic.ChangeAsync(call, stored =>
        {
            SnsSubscription before = FindVisible(call, stored, id);
            SnsSubscription after = SubscriptionAttributes.Apply(call, topic, before, [attribute]);
            AuthorizeQueues(call, after);
            return stored with { Subscriptions = stored.Subscriptions.Replace(before, after) };
        });
    }

    /// <param name="queue">An internal name.</param>
    public static bool IsVisible(SqsCall call, string queue) => call.Caller.IsAllowed(AccessActions.Describe, ResourceKind.Topic, queue);

    public static string ArnOf(SqsCall call, SnsTopic topic, SnsSubscription subscription) =>
        $"{SnsTopic.ArnOf(call, topic.Name)}:{subscription.Id}";

    /// <summary>A subscriber reads the topic, and its queue can make publishes fail. It therefore needs more than consume.</summary>
    private static ValueTask<SnsTopic?> OpenForChangeAsync(SqsCall call, string name)
    {
        call.AuthorizeEither(AccessActions.Create, AccessActions.Alter, ResourceKind.Topic, SnsTopic.GroupOf(call, name));
        return SnsTopic.FindAsync(call, name, AccessActions.Consume);
    }

    /// <summary>Publishers need no permission on the queues, so the subscriber must have it.</summary>
    private static void AuthorizeQueues(SqsCall call, SnsSubscription subscription)
    {
        foreach (string queue in new[] { subscription.Queue, subscription.DeadLetterQueue }.OfType<string>())
        {
            call.AuthorizeEither(AccessActions.Alter, AccessActions.Publish, ResourceKind.Topic, queue);
        }
    }

    /// <summary>As at AWS, the queue need not exist.</summary>
    private static string QueueOf(SqsCall call, SnsTopic topic)
    {
        string protocol = SqsException.Quote(call.Parameters.RequiredText("Protocol"));
        if (!protocol.Equals(Protocol, StringComparison.OrdinalIgnoreCase))
        {
            throw SnsErrors.Invalid(
                protocol is "http" or "https" or "email" or "email-json" or "sms" or "application" or "lambda" or "firehose"
                    ? $"Protocol Reason: This server does not support the protocol {protocol}. Only SQS queues can subscribe."
                    : $"Amazon SNS does not support this protocol string: {protocol}"
            );
        }

        string queue = QueueNames.FromArn(call.Parameters.Text("Endpoint") ?? string.Empty) ?? throw SnsErrors.Invalid("SQS endpoint ARN");
        return QueueNames.IsFifo(queue) && !topic.IsFifo
            ? throw SnsErrors.Invalid("Invalid parameter: Endpoint Reason: FIFO SQS Queues can not be subscribed to standard SNS topics")
            : call.Caller.ToInternal(queue);
    }

    /// <summary>A full topic first drops the subscriptions that can deliver nowhere, such as those of temporary queues.</summary>
    private static SnsTopicSettings Add(SqsCall call, SnsTopicSettings stored, SnsSubscription subscription)
    {
        SnsTopicSettings added = stored with { Subscriptions = stored.Subscriptions.Add(subscription) };
        if (!added.IsWithinLimits)
        {
            added = stored with
            {
                Subscriptions = stored.Subscriptions.RemoveAll(one => IsGone(one.Queue) && IsGone(one.DeadLetterQueue)).Add(subscription),
            };
        }

        return added.IsWithinLimits
            ? added
            : throw SnsErrors.Of(
                "SubscriptionLimitExceeded",
                $"A topic has at most {SnsTopicSettings.MaxSubscriptions} subscriptions and {SnsTopicSettings.MaxBytes} bytes of settings.",
                403
            );

        // While its group exists, the topic of a queue can be restored.
        bool IsGone(string? queue) => queue is null || QueueSettings.FindGroup(call.Image, queue) is null;
    }

    private static (string Topic, Guid Id) ParseArn(SqsCall call) =>
        SnsTopic.ResourceOf(call, "SubscriptionArn").Split(':', 3) is [string name, string id] && SnsTopic.IsName(name)
            ? (name, Guid.TryParse(id, out Guid parsed) ? parsed : Guid.Empty)
            : throw SnsErrors.Invalid("SubscriptionId");

    private static SnsSubscription FindVisible(SqsCall call, SnsTopicSettings topic, Guid id) =>
        topic.Subscriptions.Find(one => one.Id == id && IsVisible(call, one.Queue)) ?? throw NoSubscription();

    private static SqsException NoSubscription() => SnsErrors.Of("NotFound", "Subscription does not exist", 404);

    private static void WriteList(SqsCall call, IEnumerable<SnsTopic> topics) =>
        ArnPages.Write(
            call,
            "Subscriptions",
            from topic in topics
            from subscription in topic.Settings.Subscriptions
            where IsVisible(call, subscription.Queue)
            select (topic, subscription),
            one => ArnOf(call, one.topic, one.subscription),
            one => Array.ForEach(Summarize(call, one.topic, one.subscription), field => call.Response.Write(field.Key, field.Value))
        );

    private static KeyValuePair<string, string>[] Summarize(SqsCall call, SnsTopic topic, SnsSubscription subscription) =>
        [
            new("SubscriptionArn", ArnOf(call, topic, subscription)),
            new("Owner", call.Listener.Account),
            new(nameof(Protocol), Protocol),
            new("Endpoint", call.ArnOf(call.Caller.ToExternal(subscription.Queue))),
            new("TopicArn", SnsTopic.ArnOf(call, topic.Name)),
        ];
}
