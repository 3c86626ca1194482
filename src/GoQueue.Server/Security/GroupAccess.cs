using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;
using GoQueue.Server.Runtime;

namespace GoQueue.Server.Security;

/// <summary>
/// Authorizes the effect of a change to a whole group, which reaches every topic of the group whether or not the request names it.
/// The call table applies <see cref="AuthorizeChangeAsync"/> to each call that alters or deletes a group and names no topic.
/// </summary>
internal sealed class GroupAccess(BrokerPorts broker, Authorizer access)
{
    /// <summary>
    /// Requires the consume or the alter permission on every topic that the group has, except <see cref="IsStray"/> ones. Code:
    /// PermissionDenied.
    /// </summary>
    public async ValueTask<Error?> AuthorizeChangeAsync(HttpContext http, string group, CancellationToken cancellationToken) =>
        MayUse(http, access.ToInternal(http, "*")) && MayUse(http, access.ToInternal(http, "*.dlq"))
            ? null
            : await AuthorizeTopicsAsync(
                http,
                group,
                topic => MayUse(http, topic) || IsStray(http, group, topic),
                "consume or alter",
                cancellationToken
            );

    public bool MayAlter(HttpContext http, string group) =>
        access.Decide(http.Caller(), AccessActions.Alter, ResourceKind.Group, group).IsAllowed;

    /// <summary>
    /// Authorizes a declaration. Consumers declare their group at startup, so the consume permission suffices for the first declaration
    /// and for repeating it. Replacing the settings of a declared group requires the alter permission.
    /// </summary>
    public async ValueTask<Error?> AuthorizeDeclarationAsync(
        HttpContext http,
        GroupImage group,
        GroupSettings settings,
        DeclareMode mode,
        CancellationToken cancellationToken
    )
    {
        GroupSettings before = group.Settings ?? GroupSettings.Empty;
        Error? error = await AuthorizeSettingsAsync(http, group.Name, before, settings, cancellationToken);
        bool isRepeated = group.Settings is not null && settings.DeliversLike(before);
        if (error is not null || isRepeated || group.Version == 0 || mode == DeclareMode.Alter) // the call table authorizes Alter
        {
            return error;
        }

        // The defaults of a job queue are not a declaration, even with an operator's limits that stay. Nor are the settings of a new Kafka
        // share group, which expire.
        GroupSettings defaults = GroupSettings.OfJobQueue(settings.Topics) with
        {
            Rate = before.Rate is null ? null : settings.Rate,
            Concurrency = before.Concurrency is null ? null : settings.Concurrency,
            KeyRate = before.KeyRate is null ? null : settings.KeyRate,
            KeyConcurrency = before.KeyConcurrency is null ? null : settings.KeyConcurrency,
        };
        bool refinesQueue = settings.IsJobQueue && before.DeliversLike(defaults);
        bool needsAlter =
            (group.Settings is { ExpiresWhenIdle: false } && !refinesQueue)
            || access.Decide(http.Caller(), AccessActions.Alter, ResourceKind.Group, group.Name).Rule is { IsDenied: true };
        return needsAlter && access.Authorize(http, AccessActions.Alter, ResourceKind.Group, group.Name) is { } denied
            ? denied with
            {
                Detail = $"{denied.Detail}; the declaration would change the settings of the group, which an operator may have altered",
            }
            : await AuthorizeChangeAsync(http, group.Name, cancellationToken);
    }

    /// <summary>
    /// The broker creates a dead-letter topic and writes to it, so naming a new one requires the create permission. A caller that can read
    /// that topic must be able to read the messages at their source. So must a caller that sets a filter, because the lag of the group
    /// shows which keys and headers match.
    /// </summary>
    private async ValueTask<Error?> AuthorizeSettingsAsync(
        HttpContext http,
        string group,
        GroupSettings before,
        GroupSettings after,
        CancellationToken cancellationToken
    )
    {
        bool isNewTarget = after.DeadLetterTopic != before.DeadLetterTopic;
        Error? error = after
            .Topics.Select(topic => AuthorizeUse(http, ResourceKind.Topic, topic))
            .FirstOrDefault(static one => one is not null);
        if (after.Filter is not null)
        {
            error ??= await AuthorizeReadingAsync(after.Filter != before.Filter, reachesStrays: true);
        }

        if (after is { Filter: not null, Topics.Count: 0 } && (after.Filter != before.Filter || before.Topics.Count > 0))
        {
            error ??= AuthorizeAnyTopic(http, "filter");
        }

        if (error is not null || after.DeadLetterTopic is not { } target)
        {
            return error;
        }

        error = isNewTarget ? AuthorizeTarget(http, target, after) : null;
        if (error is not null || !MayConsume(http, target))
        {
            return error;
        }

        bool opensToAllTopics = after.Topics.Count == 0 && (isNewTarget || before.Topics.Count > 0);
        return await AuthorizeReadingAsync(isNewTarget, reachesStrays: after.Topics.Count == 0)
            ?? (opensToAllTopics ? AuthorizeAnyTopic(http, "dead-letter topic") : null);

        // A new setting reaches all topics of the group, and an unchanged one reaches the added topics.
        async ValueTask<Error?> AuthorizeReadingAsync(bool isNew, bool reachesStrays)
        {
            if (MayConsumeAll(http))
            {
                return null;
            }

            Error? denied = (isNew ? after.Topics : after.Topics.Except(before.Topics))
                .Select(topic => access.Authorize(http, AccessActions.Consume, ResourceKind.Topic, topic))
                .FirstOrDefault(static one => one is not null);
            return denied is null && isNew
                ? await AuthorizeTopicsAsync(
                    http,
                    group,
                    topic => MayConsume(http, topic) || (!reachesStrays && IsStray(http, group, topic)),
                    "consume",
                    cancellationToken
                )
                : denied;
        }
    }

    /// <summary>The settings of a group without declared topics reach every topic that any of its consumers polls.</summary>
    private Error? AuthorizeAnyTopic(HttpContext http, string setting) =>
        access.Authorize(http, AccessActions.Consume, ResourceKind.Topic, access.ToInternal(http, "*")) is { } denied
            ? denied with
            {
                Detail = $"{denied.Detail}; declare the topics of the group together with its {setting}",
            }
            : null;

    /// <summary>A new source restricts who can read a dead-letter topic, so a topic that is in use also needs consume or alter.</summary>
    private Error? AuthorizeTarget(HttpContext http, string target, GroupSettings settings)
    {
        bool isInUse =
            broker.Image.TryGetTopic(target, out _)
            || (DeadLetterTopic.SourceOf(target) is { } source && broker.Image.TryGetTopic(source, out _));
        bool addsSource =
            settings.Topics.Count == 0 || !settings.Topics.All(topic => broker.Image.DeadLetterSources.Contains(target, topic));
        return access.Authorize(http, AccessActions.Create, ResourceKind.Topic, target)
            ?? (isInUse && addsSource ? AuthorizeUse(http, ResourceKind.Topic, target) : null);
    }

    /// <summary>
    /// Authorizes a change to a group's offsets in one topic, which discards messages or holds back retention. It also applies the group's
    /// filter to the topic, which needs the consume permission unless the declaration has authorized that.
    /// </summary>
    public static Error? AuthorizeOffsets(HttpContext http, string group, string topic) =>
        http.RequestServices.GetRequiredService<GroupAccess>().AuthorizeTopicOf(http, group, topic);

    /// <summary>Applies <see cref="MemberAccess"/> to a REST or gRPC request. Codes: PermissionDenied, MetadataUnavailable.</summary>
    /// <param name="id">Null if the request names no member.</param>
    public static ValueTask<Error?> AuthorizeMemberAsync(HttpContext http, string group, string? id, MemberUse use) =>
        id is null || http.Caller().User.Length == 0
            ? default
            : http.RequestServices.GetRequiredService<GroupAccess>().AuthorizeLatestMemberAsync(http, group, id, use);

    /// <summary>Operators declare groups and so do consumers, so either the alter or the consume permission suffices.</summary>
    public Error? AuthorizeUse(HttpContext http, ResourceKind kind, string name)
    {
        bool mayConsume = access.IsOn && access.Decide(http.Caller(), AccessActions.Consume, kind, name).IsAllowed;
        return access.Authorize(http, mayConsume ? AccessActions.Consume : AccessActions.Alter, kind, name);
    }

    private async ValueTask<Error?> AuthorizeTopicsAsync(
        HttpContext http,
        string group,
        Func<string, bool> isAllowed,
        string permission,
        CancellationToken cancellationToken
    )
    {
        Result<string[]> topics = await GroupTopics.FindAsync(broker.Api.Groups, () => broker.Image, group, cancellationToken);
        if (!topics.IsOk)
        {
            return topics.Error;
        }

        // The denial is counted and audited, but its error would reveal the topic.
        return
            topics.Value.FirstOrDefault(topic => !isAllowed(topic)) is { } denied
            && access.Authorize(http, AccessActions.Consume, ResourceKind.Topic, denied) is not null
            ? new Error(
                ErrorCode.PermissionDenied,
                $"{http.Caller()} may not change group '{group}': that needs the {permission} permission on every topic of the group"
            )
            : null;
    }

    /// <summary>The broker would find a member that has just joined through another node, so the authorization must find it too.</summary>
    private async ValueTask<Error?> AuthorizeLatestMemberAsync(HttpContext http, string group, string id, MemberUse use)
    {
        bool isKnown = broker.Image.TryGetGroup(group, out GroupImage? image) && image.FindMember(id, use) is not null;
        if (!isKnown && await broker.Api.Offsets.CatchUpAsync(http.RequestAborted) is { } unavailable)
        {
            return unavailable;
        }

        return broker.Image.TryGetGroup(group, out image) ? access.AuthorizeMember(http, image, id, use) : null;
    }

    private Error? AuthorizeTopicOf(HttpContext http, string group, string topic) =>
        broker.Image.TryGetGroup(group, out GroupImage? image) && image.Settings?.Filter is not null && !image.Declares(topic)
            ? access.Authorize(http, AccessActions.Consume, ResourceKind.Topic, topic)
                ?? FilterScope.Check(broker.Image, image, TopicPattern.Find(broker.Image, [topic]).Select(static found => found.Id))
            : AuthorizeUse(http, ResourceKind.Topic, topic) ?? access.AuthorizeLag(http, group, [topic]);

    /// <summary>
    /// Any consumer can poll a topic that the group does not declare, and that must not lock out the group's owner. The messages of such
    /// a topic never reach the group's dead-letter topic. A deny ACL still protects the topic's offsets.
    /// </summary>
    private bool IsStray(HttpContext http, string group, string topic) =>
        broker.Image.TryGetGroup(group, out GroupImage? image)
        && image.Settings is { Topics.Count: > 0 }
        && !image.Settings.Topics.Contains(topic)
        && !image.Declares(topic)
        && access.Decide(http.Caller(), AccessActions.Consume, ResourceKind.Topic, topic).Rule is not { IsDenied: true };

    private bool MayConsumeAll(HttpContext http) => MayConsume(http, access.ToInternal(http, "*"));

    private bool MayUse(HttpContext http, string topic) =>
        MayConsume(http, topic) || access.Decide(http.Caller(), AccessActions.Alter, ResourceKind.Topic, topic).IsAllowed;

    private bool MayConsume(HttpContext http, string topic) =>
        access.Decide(http.Caller(), AccessActions.Consume, ResourceKind.Topic, topic).IsAllowed;
}
