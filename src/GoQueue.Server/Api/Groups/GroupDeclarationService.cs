using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Groups;
using GoQueue.Server.Protocols.Grpc;
using GoQueue.Server.Runtime;
using GoQueue.Server.Security;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Groups;

/// <summary>
/// The handlers that declare groups. Operators declare groups and so do consumers, at startup. Either the alter or the consume permission
/// therefore suffices, on the group and on each of its topics.
/// </summary>
internal sealed class GroupDeclarationService(BrokerPorts broker, Authorizer access)
{
    public async ValueTask<Result<V1.GroupsCreateResponse>> CreateAsync(
        V1.GroupsCreateRequest request,
        HttpContext http,
        CancellationToken cancellationToken
    ) =>
        new V1.GroupsCreateResponse
        {
            Definition = await DefineAsync(request.Definition ?? new(), DeclareMode.Create, http, cancellationToken),
        };

    public async ValueTask<Result<V1.GroupsDeclareResponse>> DeclareAsync(
        V1.GroupsDeclareRequest request,
        HttpContext http,
        CancellationToken cancellationToken
    ) =>
        new V1.GroupsDeclareResponse
        {
            Definition = await DefineAsync(request.Definition ?? new(), DeclareMode.CreateOrUpdate, http, cancellationToken),
        };

    public async ValueTask<Result<V1.GroupsAlterResponse>> AlterAsync(
        V1.GroupsAlterRequest request,
        HttpContext http,
        CancellationToken cancellationToken
    )
    {
        V1.GroupSettings changes = request.Settings ?? new();
        if (
            (
                AuthorizeTopics(http, request.Group, changes)
                ?? GroupSettingsMapping.CheckUnset(changes, request.Unset)
                ?? GroupSettingsMapping.CheckRates(changes)
            ) is
            { } error
        )
        {
            return error;
        }

        DeclareGroupRequest alter = new(request.Group, DeclareMode.Alter, stored =>
            GroupSettingsMapping.Patch(stored, changes, request.Unset)
        );
        return new V1.GroupsAlterResponse { Definition = await SendAsync(alter, cancellationToken) };
    }

    private Task<V1.GroupDefinition> DefineAsync(
        V1.GroupDefinition group,
        DeclareMode mode,
        HttpContext http,
        CancellationToken cancellationToken
    )
    {
        V1.GroupSettings settings = group.Settings ?? new();
        if (
            (
                Authorize(http, ResourceKind.Group, group.Group)
                ?? AuthorizeTopics(http, group.Group, settings)
                ?? Validate(group)
                ?? GroupSettingsMapping.CheckRates(settings)
            ) is
            { } error
        )
        {
            throw GrpcErrors.Of(error);
        }

        DeclareGroupRequest request = new(group.Group, mode, stored => GroupSettingsMapping.Replace(stored, settings))
        {
            Type = group.Type == V1.GroupType.Unspecified ? null : GroupMapping.FromWire(group.Type),
            Start = GroupService.StartOf(group.Start),
            StartTime = group.HasStartTimeMs ? new UnixMillis(group.StartTimeMs) : null,
            Order = GroupService.OrderOf(group.Order),
            Assignor = group.Assignor == V1.Assignor.Unspecified ? null : GroupMapping.FromWire(group.Assignor),
        };
        return SendAsync(request, cancellationToken);
    }

    private async Task<V1.GroupDefinition> SendAsync(DeclareGroupRequest request, CancellationToken cancellationToken) =>
        GroupSettingsMapping.ToWire((await broker.Api.GroupAdmin.DeclareAsync(request, cancellationToken)).OrThrowRpc());

    private static Error? Validate(V1.GroupDefinition group) =>
        !Enum.IsDefined(group.Type) || !Enum.IsDefined(group.Start) || !Enum.IsDefined(group.Order) || !Enum.IsDefined(group.Assignor)
            ? new Error(ErrorCode.InvalidArgument, "the type, start, order or assignor has an unknown value")
        : group.HasStartTimeMs && group.Start != V1.GroupStart.Unspecified
            ? new Error(ErrorCode.InvalidArgument, "start and startTimeMs are mutually exclusive: specify only one")
        : null;

    /// <summary>The broker creates a dead-letter topic and writes to it, so naming a new one requires the create permission.</summary>
    private Error? AuthorizeTopics(HttpContext http, string group, V1.GroupSettings settings)
    {
        string? current = broker.Image.TryGetGroup(group, out GroupImage? image) ? image.Settings?.DeadLetterTopic : null;
        bool hasNewTarget = settings.HasDeadLetterTopic && settings.DeadLetterTopic != current;
        return settings.Topics.Select(topic => Authorize(http, ResourceKind.Topic, topic)).FirstOrDefault(static error => error is not null)
            ?? (hasNewTarget ? access.Authorize(http, AccessActions.Create, ResourceKind.Topic, settings.DeadLetterTopic) : null);
    }

    private Error? Authorize(HttpContext http, ResourceKind kind, string name)
    {
        bool mayConsume = access.IsOn && access.Decide(http.Caller(), AccessActions.Consume, kind, name).IsAllowed;
        return access.Authorize(http, mayConsume ? AccessActions.Consume : AccessActions.Alter, kind, name);
    }
}
