using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Serving;
using GoQueue.Metadata.Groups;

namespace GoQueue.Kafka.Groups;

/// <summary>The first part of a JoinGroup request: adds the member to the group, or stores its changed subscription.</summary>
/// <param name="group">The internal name.</param>
internal sealed class ClassicJoin(IKafkaBroker broker, ClientNames names, IKafkaClient client, JoinGroupRequest request, string group)
{
    /// <summary>Starts the ID with which a new member repeats its first request (KIP-394).</summary>
    public const string PendingMemberPrefix = "joining-";

    private GroupImage? Group => broker.Image.TryGetGroup(group, out GroupImage? known) ? known : null;

    /// <summary>Rejects a request before it disturbs the other members.</summary>
    public KafkaError Validate()
    {
        TimeSpan session = TimeSpan.FromMilliseconds(request.SessionMillis);
        return request.Group.Length == 0 ? KafkaError.InvalidGroupId
            : session < MemberImage.MinSessionTimeout || session > MemberImage.MaxSessionTimeout ? KafkaError.InvalidSessionTimeout
            : request.ProtocolType.Length == 0 || request.Offers.Length == 0 ? KafkaError.InconsistentGroupProtocol
            : KafkaError.None;
    }

    /// <summary>Authorizes the use of the member ID, and the replacement of another member that has the instance ID.</summary>
    public async ValueTask<KafkaError> AuthorizeAsync(CancellationToken cancellationToken)
    {
        KafkaError error = await names.AuthorizeMemberAsync(group, request.MemberId, MemberUse.Act, cancellationToken);
        return error == KafkaError.None && request.InstanceId != Group?.FindMember(request.MemberId, MemberUse.Act)?.InstanceId
            ? await names.AuthorizeMemberAsync(group, request.InstanceId, MemberUse.Replace, cancellationToken)
            : error;
    }

    /// <summary>Returns the member ID, which is the requested one on error.</summary>
    public async ValueTask<(KafkaError Error, string Member)> RegisterAsync(CancellationToken cancellationToken)
    {
        string id = request.MemberId;
        bool isNew = id.Length == 0 || id.StartsWith(PendingMemberPrefix, StringComparison.Ordinal);

        // Both calls bring the local metadata up to date.
        Error error = isNew
            ? await names.Latest.CatchUpAsync(cancellationToken)
            : (await broker.Groups.HeartbeatAsync(new Broker.Groups.HeartbeatRequest(group, id, 0, null), cancellationToken)).Error;
        MemberImage? known = Group?.FindMember(id) is { IsOk: true } found ? found.Value : null;
        KafkaError rejection = Build(out JoinRequest join);
        rejection =
            error.Code != ErrorCode.None ? error.Code.ToMemberError()
            : known is null && !isNew ? KafkaError.UnknownMemberId
            : !HasCommonProtocol(known) ? KafkaError.InconsistentGroupProtocol
            : rejection == KafkaError.None
            && RedriveGroups.CheckConsumer(broker.Image, group, join.Topics.Count == 0 ? [group] : join.Topics) is not null
                ? KafkaError.InvalidGroupId
            : rejection;
        if (rejection != KafkaError.None)
        {
            return (rejection, id);
        }

        if (known is not null && IsUnchanged(known, join))
        {
            return (KafkaError.None, known.Id.ToString());
        }

        // A member that joined below format level 2 cannot be updated.
        if (
            known is { JoinsRounds: false }
            && await broker.Groups.LeaveAsync(group, id, cancellationToken) is { Code: not ErrorCode.None } failed
        )
        {
            return (failed.Code.ToMemberError(), id);
        }

        Result<Membership> joined = await broker.Groups.JoinAsync(
            join with
            {
                Updates = known is { JoinsRounds: true } ? known.Id : null,
            },
            cancellationToken
        );
        return joined.IsOk ? (KafkaError.None, joined.Value.Member) : (joined.Error.Code.ToMemberError(), id);
    }

    private KafkaError Build(out JoinRequest join)
    {
        bool hasProfiles = broker.Image.Level >= FeatureLevel.KafkaGroups;
        Subscription? subscription = request.ReadSubscription();
        KafkaError denial = names.Subscribe(subscription?.Topics ?? [], out string[] topics);
        bool isBuiltIn = subscription is not null && HasBuiltInStrategy(hasProfiles);

        // As in Kafka, a denied topic fails only when it is fetched. The broker itself never assigns such a topic.
        isBuiltIn &= denial == KafkaError.None || !hasProfiles || Group is { Members.Count: > 0, IsAssignedByMembers: false };
        bool fits = topics.Length <= MemberImage.MaxTopics;
        join = new JoinRequest(
            group,
            fits && (isBuiltIn || hasProfiles) ? topics : [],
            GroupType.Exclusive,
            TimeSpan.FromMilliseconds(request.SessionMillis),
            request.InstanceId,
            client.Address
        )
        {
            Client = client.Software,
            Owner = client.MemberOwner,
            JoinId = request.MemberId.Length is > 0 and <= JoinId.MaxLength ? request.MemberId : null,
            AllowsUnknownTopics = true,
            IsAssignedByMembers = !isBuiltIn || !fits,
            Profile = MemberProfiles.Of(request, client.ClientId) with { IsAssignedByBroker = isBuiltIn && fits },
            Assignor = Subscription.AssignorOf(request.Offers[0].Name),
        };
        return !isBuiltIn ? KafkaError.None
            : denial == KafkaError.None && topics.Length == 0 && !hasProfiles ? KafkaError.CoordinatorNotAvailable // the client retries
            : denial;
    }

    /// <summary>Returns whether the broker could assign for this member. Without profiles, the first member fixes who assigns.</summary>
    private bool HasBuiltInStrategy(bool hasProfiles) =>
        Group switch
        {
            { Members.Count: > 0, IsAssignedByMembers: false } => request.Offers.Any(static offer => Subscription.IsBuiltIn(offer.Name)),
            { IsAssignedByMembers: true } when !hasProfiles => false,
            _ => Subscription.IsBuiltIn(request.Offers[0].Name),
        };

    /// <summary>The coordinator repeats this check, because joins can be concurrent and profiles list only the first protocols.</summary>
    private bool HasCommonProtocol(MemberImage? self)
    {
        HashSet<string> common = [.. request.Offers.Select(static offer => offer.Name)];
        foreach (MemberImage other in Group is { IsAssignedByMembers: true } known ? known.Members : [])
        {
            bool isReplaced = other.Id == self?.Id || (other.InstanceId is not null && other.InstanceId == request.InstanceId);
            if (!isReplaced && other.Profile is { Protocols.Count: < MemberProfile.MaxProtocols } profile)
            {
                common.IntersectWith(profile.ProtocolType == request.ProtocolType ? profile.Protocols : []);
            }
        }

        return common.Count > 0;
    }

    private static bool IsUnchanged(MemberImage known, JoinRequest join) =>
        known.Profile is not { } profile
            ? known.IsAssignedByMembers || known.Topics.SequenceEqual(join.Topics)
            : known.Topics.SequenceEqual(join.Topics)
                && known.SessionTimeout == join.SessionTimeout
                && known.IsAssignedByMembers == join.IsAssignedByMembers
                && profile.Protocols.SequenceEqual(join.Profile!.Protocols);
}
