using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Groups;
using GoQueue.Sqs.Queues;
using GoQueue.Sqs.Serving;
using GoQueue.Sqs.Wire;

namespace GoQueue.Sqs.Sns.Topics;

/// <summary>An SNS topic according to one metadata image.</summary>
/// <param name="Name">The name that the client uses.</param>
internal sealed record SnsTopic(string Name, GroupImage Group)
{
    private const int ArnParts = 6;

    public SnsTopicSettings Settings => Group.Settings!.SnsTopic!;

    public bool IsFifo => QueueSettings.IsFifo(Name);

    /// <summary>Returns the name of the topic's group, which is also its name in ACLs.</summary>
    public static string GroupOf(SqsCall call, string name) => call.Caller.ToInternal(name) + SnsTopicSettings.Suffix;

    public static string ArnOf(SqsCall call, string name) => $"arn:aws:sns:{call.Listener.Region}:{call.Listener.Account}:{name}";

    /// <summary>Returns the part of an ARN after the account. Any region and account are accepted.</summary>
    public static string ResourceOf(SqsCall call, string parameter)
    {
        string arn = call.Parameters.Text(parameter) ?? throw SnsErrors.Invalid($"{parameter} Reason: no value for required parameter");
        string[] parts = arn.Trim().Split(':', ArnParts);
        return parts switch
        {
            ["arn", _, "sns", _, _, string resource] => resource,
            { Length: ArnParts } => throw SnsErrors.Invalid(parameter),
            _ => throw SnsErrors.Invalid($"{parameter} Reason: An ARN must have at least {ArnParts} elements, not {parts.Length}"),
        };
    }

    /// <summary>Returns the topic name in an ARN parameter.</summary>
    public static string NameOf(SqsCall call, string parameter = "TopicArn") =>
        ResourceOf(call, parameter) is var name && IsName(name) ? name : throw SnsErrors.Invalid(parameter);

    /// <summary>Applies the rules of AWS. The name of the topic's group has a lower limit on its length.</summary>
    public static bool IsName(string name) => QueueNames.IsValid(name, maxLength: 256);

    public static void Authorize(SqsCall call, string name, AccessActions action) =>
        SqsException.ThrowIfFailed(call.Caller.Authorize(action, ResourceKind.Topic, GroupOf(call, name)));

    /// <summary>Authorizes an action, and returns the topic with its latest settings, or null.</summary>
    public static async ValueTask<SnsTopic?> FindAsync(SqsCall call, string name, AccessActions action)
    {
        Authorize(call, name, action);
        await (action == AccessActions.Describe ? call.CatchUpAsync() : CatchUpForChangeAsync(call));
        SnsTopic? topic = Find(call, name);
        topic?.CheckTransport(call);
        return topic;
    }

    /// <summary>
    /// Fails on a frozen cluster, also for a request that would store nothing there. The active region can have other subscriptions.
    /// </summary>
    public static async ValueTask CatchUpForChangeAsync(SqsCall call)
    {
        await call.CatchUpAsync();
        SqsException.ThrowIfFailed(call.Image.Role.Rejection);
    }

    public static async ValueTask<SnsTopic> OpenAsync(SqsCall call, string name, AccessActions action) =>
        await FindAsync(call, name, action) ?? throw SnsErrors.NoTopic();

    public static SnsTopic? Find(SqsCall call, string name) =>
        call.Image.TryGetGroup(GroupOf(call, name), out GroupImage? group) && group.Settings?.SnsTopic is not null
            ? new SnsTopic(name, group)
            : null;

    /// <summary>Returns the topics of the caller's tenant that the caller may describe.</summary>
    public static IEnumerable<SnsTopic> Visible(SqsCall call)
    {
        string prefix = call.Caller.ToInternal("*")[..^1];
        return from one in call.Image.Groups
            where one.Settings?.SnsTopic is not null && one.Name.StartsWith(prefix, StringComparison.Ordinal)
            let name = one.Name[prefix.Length..^SnsTopicSettings.Suffix.Length]
            where IsName(name) && call.Caller.IsAllowed(AccessActions.Describe, ResourceKind.Topic, one.Name)
            select new SnsTopic(name, one);
    }

    /// <summary>Creates or changes a topic, and returns the result.</summary>
    /// <param name="change">Gets the latest settings, or null for a new topic. Called again after a concurrent change.</param>
    public static async Task<SnsTopic> StoreAsync(SqsCall call, string name, Func<SnsTopicSettings?, SnsTopicSettings> change)
    {
        DeclareGroupRequest request = new(GroupOf(call, name), DeclareMode.CreateOrUpdate, stored =>
            stored with
            {
                SnsTopic = change(stored.SnsTopic),
            }
        )
        {
            ChangesSnsTopic = true,
            Authorize = static (group, _) =>
                new(
                    group is { Version: > 0, Settings: null or { SnsTopic: null } }
                        ? new Error(ErrorCode.GroupAlreadyExists, $"The name {group.Name} belongs to a consumer group.")
                        : (Error?)null
                ),
        };
        Result<GroupImage> declared = await call.Broker.GroupAdmin.DeclareAsync(request, CancellationToken.None);
        return declared.Error.Code == ErrorCode.PreconditionFailed
            ? throw new SqsException(SqsErrorCode.ServiceUnavailable, declared.Error.Detail)
            : new SnsTopic(name, SqsException.ValueOf(declared));
    }

    /// <summary>Changes this topic. The function gets the latest settings, and is called again after a concurrent change.</summary>
    public Task<SnsTopic> ChangeAsync(SqsCall call, Func<SnsTopicSettings, SnsTopicSettings> change) =>
        StoreAsync(call, Name, stored => change(stored ?? throw SnsErrors.NoTopic()));

    public void CheckTransport(SqsCall call) => QueuePolicy.CheckTransport(call, Attribute(AttributeRules.Policy));

    /// <summary>Returns a stored attribute or its default; empty if it has neither.</summary>
    public string Attribute(string name) => Settings.Attributes.GetValueOrDefault(name) ?? TopicAttributes.DefaultOf(name);
}
