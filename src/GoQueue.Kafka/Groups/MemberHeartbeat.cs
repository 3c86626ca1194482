using System.Diagnostics.CodeAnalysis;
using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Serving;
using GoQueue.Metadata;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Groups;

namespace GoQueue.Kafka.Groups;

/// <summary>
/// A heartbeat of the new consumer protocol (KIP-848), which maps directly to the broker's native protocol. Members generate their own IDs
/// and join with them. Share groups (KIP-932) work the same way, but without revocations.
/// </summary>
/// <param name="Epoch">0 to join, negative to leave, otherwise the latest epoch that the member received.</param>
/// <param name="Topics">The subscribed topics; null if unchanged.</param>
internal sealed record MemberHeartbeat(string Group, string MemberId, int Epoch, string? InstanceId, string[]? Topics)
{
    /// <summary>The epoch with which a static member leaves and keeps its partitions.</summary>
    private const int TemporaryLeave = -2;

    public GroupType Type { get; init; } = GroupType.Exclusive;

    /// <summary>The subscribed regular expression; empty for none, null if unchanged.</summary>
    public string? Pattern { get; init; }

    /// <summary>Resolves the member's regular expression. Null in share groups, which have none.</summary>
    public TopicRegex? TopicRegex { get; init; }

    /// <summary>The member's rebalance timeout; not positive if unchanged.</summary>
    public int RebalanceMillis { get; init; }

    /// <summary>The assignor to use if this heartbeat creates the group.</summary>
    public Assignor Assignor { get; init; } = Assignor.Sticky;

    /// <summary>The partitions that the member owns; null if unchanged.</summary>
    public TopicPartition[]? Owned { get; init; }

    public async ValueTask<MemberHeartbeatResult> ProcessAsync(
        IKafkaBroker broker,
        ClientNames names,
        IKafkaClient client,
        CancellationToken cancellationToken
    )
    {
        KafkaError error = names.Group(Group, AccessActions.Consume, out string group);
        return error == KafkaError.None
            ? await ProcessAsync(group, broker, names, client, cancellationToken) with
            {
                IntervalMillis = GroupConfig.HeartbeatMillis(GroupConfigApi.SettingsOf(broker, group), Type),
            }
            : new MemberHeartbeatResult(error, null, 0, null);
    }

    private async ValueTask<MemberHeartbeatResult> ProcessAsync(
        string group,
        IKafkaBroker broker,
        ClientNames names,
        IKafkaClient client,
        CancellationToken cancellationToken
    )
    {
        if (MemberId.Length is 0 or > JoinId.MaxLength)
        {
            return Reject(KafkaError.InvalidRequest, $"the member ID must have 1 to {JoinId.MaxLength} characters");
        }

        KafkaError denial = await names.AuthorizeMemberAsync(
            group,
            MemberId,
            Epoch > 0 ? MemberUse.Act : MemberUse.Remove,
            cancellationToken
        );
        if (
            denial == KafkaError.None
            && Epoch >= 0
            && !(TryFind(group, broker, out _, out MemberImage? self) && self.InstanceId == InstanceId)
        )
        {
            denial = await names.AuthorizeMemberAsync(group, InstanceId, MemberUse.Replace, cancellationToken);
        }

        if (denial != KafkaError.None)
        {
            return Reject(
                denial,
                denial == KafkaError.GroupAuthorizationFailed ? "the member belongs to another user, or consumes a denied topic" : null
            );
        }

        if (Epoch < 0)
        {
            Error left =
                Epoch == TemporaryLeave
                    ? await broker.Groups.LeaveAsync(group, MemberId, cancellationToken)
                    : await broker.Groups.RemoveMemberAsync(group, MemberId, cancellationToken);
            return new MemberHeartbeatResult(IsEvicted(left) ? KafkaError.None : left.Code.ToGroupError(), null, Epoch, null);
        }

        MemberImage? known = null;
        MemberHeartbeatResult unchanged = default;
        if (Epoch > 0)
        {
            if (!(await SendAsync(group, Epoch, Owned, broker, cancellationToken)).TryGet(out HeartbeatResult? current, out Error lost))
            {
                return Reject(
                    IsEvicted(lost)
                        ? KafkaError.UnknownMemberId.OrFencedInstance(broker.Image, group, MemberId, InstanceId)
                        : lost.Code.ToGroupError(),
                    lost.Detail
                );
            }

            unchanged = new MemberHeartbeatResult(KafkaError.None, null, current.Epoch, current.Assignment);
            if (!TryFind(group, broker, out _, out known))
            {
                return unchanged; // the next heartbeat reports the eviction
            }
        }

        return !TryBuildJoin(group, known, broker.Image, names, client, out JoinRequest? join, out MemberHeartbeatResult rejection)
                ? rejection
            : known is not null && known.HasSubscription(join.Topics, join.Profile) ? unchanged
            : await JoinAsync(join, broker, cancellationToken);
    }

    /// <summary>Combines the fields of this heartbeat with the stored member, and resolves the subscription.</summary>
    /// <param name="known">Null if the member is joining.</param>
    private bool TryBuildJoin(
        string group,
        MemberImage? known,
        MetadataImage image,
        ClientNames names,
        IKafkaClient client,
        [NotNullWhen(true)] out JoinRequest? join,
        out MemberHeartbeatResult rejection
    )
    {
        (join, rejection) = (null, default);
        if (names.Subscribe(Topics ?? [], out string[] sent) != KafkaError.None)
        {
            rejection = Reject(KafkaError.TopicAuthorizationFailed, null);
            return false;
        }

        IReadOnlyList<string> named =
            Topics is null && known is not null ? MemberProfiles.NamedTopicsOf(known.Profile, known.Topics) : sent;
        IReadOnlyList<string> topics = named;
        string pattern = Pattern ?? known?.Profile?.TopicRegex ?? string.Empty;
        if (pattern.Length > 0 && TopicRegex is not null)
        {
            if (!TopicRegex.Resolve(pattern, image, names).TryGet(out string[]? matches, out Error invalid))
            {
                rejection = Reject(KafkaError.InvalidRegularExpression, invalid.Detail);
                return false;
            }

            topics = [.. named.Union(matches).Order(StringComparer.Ordinal)];
        }

        GroupSettings? settings = image.TryGetGroup(group, out GroupImage? stored) ? stored.Settings : null;
        TimeSpan session = TimeSpan.FromMilliseconds(GroupConfig.SessionMillis(settings, Type));
        join = new JoinRequest(group, topics, Type, session, InstanceId ?? known?.InstanceId, client.Address)
        {
            Client = client.Software,
            Owner = client.MemberOwner,
            JoinId = MemberId,
            Assignor = Assignor,
            AllowsUnknownTopics = true,
            Profile = new MemberProfile
            {
                ClientId = MemberProfiles.Truncate(client.ClientId),
                IsAssignedByBroker = true,
                KafkaId = MemberId,
                TopicRegex = pattern,
                NamedTopics = pattern.Length > 0 ? named : [],

                // The coordinator's timer starts up to one interval before the member learns of a revocation.
                RebalanceTimeoutMillis =
                    RebalanceMillis > 0
                        ? int.CreateSaturating((long)RebalanceMillis + GroupConfig.HeartbeatMillis(settings, Type))
                        : known?.Profile?.RebalanceTimeoutMillis ?? 0,
            },
        };
        return true;
    }

    /// <summary>Joins the group, or changes the subscription of a member.</summary>
    private async ValueTask<MemberHeartbeatResult> JoinAsync(JoinRequest join, IKafkaBroker broker, CancellationToken cancellationToken)
    {
        if (Epoch == 0 && Topics is null && Pattern is null)
        {
            return Reject(KafkaError.InvalidRequest, "the first heartbeat must contain a subscription");
        }

        if (join.Topics.Count == 0 && broker.Image.Level < FeatureLevel.KafkaGroups)
        {
            return Reject(KafkaError.CoordinatorNotAvailable, "an empty subscription requires format level 2"); // the client retries
        }

        if (
            Type == GroupType.Shared
            && await GroupConfigApi.CreateShareGroupAsync(broker, join.Group, cancellationToken) is { Code: not ErrorCode.None } failed
        )
        {
            return Reject(failed.Code.ToGroupError(), failed.WithoutPaths().Detail);
        }

        if (!(await broker.Groups.JoinAsync(join, cancellationToken)).TryGet(out Membership? joined, out Error error))
        {
            KafkaError code = error.Code switch
            {
                ErrorCode.DuplicateInstance => KafkaError.UnreleasedInstanceId,
                ErrorCode.InvalidArgument => KafkaError.InvalidRequest,
                _ => error.Code.ToGroupError(),
            };
            return Reject(code, error.WithoutPaths().Detail);
        }

        if (
            Epoch == 0
            && TryFind(join.Group, broker, out GroupImage? now, out MemberImage? self)
            && now.PartitionsOf(self.Id.Number).Revoked.Count > 0
        )
        {
            // Release revocations that an existing member never received: a joining member owns no partitions.
            await SendAsync(join.Group, joined.Epoch, joined.Assignment, broker, cancellationToken);
        }

        return new MemberHeartbeatResult(KafkaError.None, null, joined.Epoch, joined.Assignment);
    }

    private ValueTask<Result<HeartbeatResult>> SendAsync(
        string group,
        int epoch,
        IReadOnlyList<TopicPartition>? owned,
        IKafkaBroker broker,
        CancellationToken cancellationToken
    ) => broker.Groups.HeartbeatAsync(new Broker.Groups.HeartbeatRequest(group, MemberId, epoch, owned), cancellationToken);

    private bool TryFind(
        string group,
        IKafkaBroker broker,
        [NotNullWhen(true)] out GroupImage? image,
        [NotNullWhen(true)] out MemberImage? member
    )
    {
        member = null;
        return broker.Image.TryGetGroup(group, out image) && image.FindMember(MemberId).TryGet(out member, out _);
    }

    private static MemberHeartbeatResult Reject(KafkaError error, string? message) => new(error, message, 0, null);

    private static bool IsEvicted(Error error) => error.Code is ErrorCode.FencedMember or ErrorCode.UnknownMember or ErrorCode.UnknownGroup;
}

/// <param name="Assigned">Null on error, or if the member left.</param>
internal readonly record struct MemberHeartbeatResult(
    KafkaError Error,
    string? ErrorMessage,
    int Epoch,
    IReadOnlyList<TopicPartition>? Assigned
)
{
    public int IntervalMillis { get; init; }
}
