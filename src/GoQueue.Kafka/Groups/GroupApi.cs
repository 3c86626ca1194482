using System.Diagnostics.CodeAnalysis;
using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Serving;
using GoQueue.Metadata;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;

namespace GoQueue.Kafka.Groups;

/// <summary>
/// Implements the classic consumer protocol on the broker's native groups, which REST and gRPC consumers also use. The group epoch serves
/// as the generation. A member's assignment for a generation is derived from the metadata; later assignments and revocations make the
/// member rejoin. Groups with client-side assignment are delegated to <see cref="ClientAssignmentApi"/>.
/// </summary>
internal sealed class GroupApi(IKafkaBroker broker, TimeProvider time)
{
    /// <summary>
    /// How long a join waits for other members to release the joining member's partitions. After that, the member learns of them through a
    /// heartbeat.
    /// </summary>
    private static readonly TimeSpan MaxJoinWait = TimeSpan.FromSeconds(10);

    /// <summary>The interval of heartbeats sent on behalf of a waiting member.</summary>
    private static readonly TimeSpan HeartbeatInterval = TimeSpan.FromSeconds(1);

    /// <summary>
    /// The first version in which clients join again with the member ID from the first response. This distinguishes a retried join from a
    /// new member (KIP-394).
    /// </summary>
    private const short FirstWithMemberIds = 4;

    private const string PendingMemberPrefix = "joining-";

    private readonly ClientAssignmentApi rounds = new(broker);

    public async ValueTask JoinAsync(
        JoinGroupRequest request,
        ResponseWriter to,
        ClientNames names,
        IKafkaClient client,
        CancellationToken gone
    )
    {
        KafkaError error = names.Group(request.Group, AccessActions.Consume, out string group);
        if (error == KafkaError.None && request is { MemberId.Length: 0, InstanceId: null } && to.Version >= FirstWithMemberIds)
        {
            request.Write(to, KafkaError.MemberIdRequired, -1, $"{PendingMemberPrefix}{Guid.NewGuid():N}");
            return;
        }

        if (error == KafkaError.None && rounds.Handles(request, group))
        {
            await rounds.JoinAsync(
                request,
                isNew: request.MemberId.Length == 0 || request.MemberId.StartsWith(PendingMemberPrefix, StringComparison.Ordinal),
                group,
                to,
                client,
                gone
            );
            return;
        }

        Subscription? subscription = request.ReadSubscription();
        error = error == KafkaError.None && subscription is null ? KafkaError.InconsistentGroupProtocol : error;

        string[] subscribed = [];
        error = error == KafkaError.None ? names.Subscribe(subscription!.Value.Topics, out subscribed) : error;
        if (error == KafkaError.None && subscribed.Length == 0 && broker.Image.Level < FormatLevel.Two)
        {
            await WaitForChangeAsync(broker.Image, MaxJoinWait, gone);
            error = KafkaError.RebalanceInProgress; // an empty subscription cannot be stored yet, so the client retries
        }

        if (error != KafkaError.None)
        {
            request.Write(to, error, -1, request.MemberId);
            return;
        }

        string member = request.MemberId;
        string? joinId = member.Length > 0 ? member : null;
        if (member.StartsWith(PendingMemberPrefix, StringComparison.Ordinal) && !TryFind(group, member, out _, out _))
        {
            member = string.Empty; // a new member, or one that this node has not seen yet
        }

        if (member.Length > 0)
        {
            bool readsOthers = TryFind(group, member, out _, out MemberImage? before) && !before.Topics.SequenceEqual(subscribed);
            error = readsOthers
                ? (await broker.Groups.LeaveAsync(group, member, gone)).Code.ToGroupError()
                : await RejoinAsync(request.MemberId, subscription!.Value, group, names, gone);
            member = readsOthers ? string.Empty : member; // a member's subscription is immutable
        }

        if (error == KafkaError.None && member.Length == 0)
        {
            JoinRequest join = new(
                group,
                subscribed,
                GroupType.Exclusive,
                TimeSpan.FromMilliseconds(request.SessionMillis),
                request.InstanceId,
                client.Address
            )
            {
                Client = client.Software,
                JoinId = joinId,
                AllowsUnknownTopics = true,
                Profile = MemberProfiles.Of(request, client.ClientId) with { IsAssignedByBroker = true },
                Assignor = Subscription.AssignorOf(request.Offers[0].Name),
            };
            (error, member) = (await broker.Groups.JoinAsync(join, gone)).TryGet(out Membership? joined, out Error refused)
                ? (KafkaError.None, joined.Member)
                : (refused.Code.ToGroupError(), string.Empty);
        }

        int generation = error == KafkaError.None ? await WaitForRebalanceAsync(group, member, gone) : -1;
        request.Write(to, error.OrFencedInstance(broker.Image, group, request.MemberId, request.InstanceId), generation, member);
    }

    public async ValueTask SyncAsync(SyncGroupRequest request, ResponseWriter to, ClientNames names, CancellationToken gone)
    {
        KafkaError error = names.Group(request.Group, AccessActions.Consume, out string group);
        error = error == KafkaError.None ? await SendHeartbeatAsync(group, request.MemberId, request.Generation, null, gone) : error;
        if (error == KafkaError.None && rounds.Handles(group))
        {
            await rounds.SyncAsync(request, group, to, names, gone);
            return;
        }

        IEnumerable<TopicPartition> assigned =
            error != KafkaError.None || !TryFind(group, request.MemberId, out GroupImage? image, out MemberImage? member)
                ? []
                : image.PartitionsOf(member.Id.Number).Assigned.Where(partition => image.OwnerOf(partition).Epoch <= request.Generation);
        new SyncGroupResponse
        {
            Error = error.OrFencedInstance(broker.Image, group, request.MemberId, request.InstanceId),
            ProtocolType = request.ProtocolType,
            Protocol = request.Protocol,
            Partitions = error == KafkaError.None ? Assignment.Write(names, assigned) : [],
        }.Write(to);
    }

    public async ValueTask HeartbeatAsync(HeartbeatRequest request, ResponseWriter to, ClientNames names, CancellationToken gone)
    {
        KafkaError error = names.Group(request.Group, AccessActions.Consume, out string group);
        error = error == KafkaError.None ? await SendHeartbeatAsync(group, request.MemberId, request.Generation, null, gone) : error;
        if (error == KafkaError.None && rounds.Handles(group))
        {
            error = await rounds.CheckAsync(group, request.MemberId, request.Generation, gone);
        }
        else if (error == KafkaError.None && TryFind(group, request.MemberId, out GroupImage? image, out MemberImage? member))
        {
            MemberPartitions has = image.PartitionsOf(member.Id.Number);
            bool isTold = has.Revoked.Count == 0 && has.Assigned.All(partition => image.OwnerOf(partition).Epoch <= request.Generation);
            error = isTold ? KafkaError.None : KafkaError.RebalanceInProgress;
        }

        new HeartbeatResponse { Error = error.OrFencedInstance(broker.Image, group, request.MemberId, request.InstanceId) }.Write(to);
    }

    public async ValueTask LeaveAsync(LeaveGroupRequest request, ResponseWriter to, ClientNames names, CancellationToken gone)
    {
        KafkaError error = names.Group(request.Group, AccessActions.Consume, out string group);
        LeaveGroupRequest.Member[] members = to.Version <= 2 ? [new LeaveGroupRequest.Member { Id = request.MemberId }] : request.Members;
        LeaveGroupResponse.Member[] outcomes = new LeaveGroupResponse.Member[members.Length];
        for (int i = 0; i < outcomes.Length; i++)
        {
            LeaveGroupRequest.Member member = members[i];
            string id =
                member is { Id.Length: 0, InstanceId: { } instance } && broker.Image.TryGetGroup(group, out GroupImage? image)
                    ? image.Members.FirstOrDefault(one => one.InstanceId == instance)?.Id.ToString() ?? member.Id
                    : member.Id;
            KafkaError outcome = error == KafkaError.None ? (await broker.Groups.LeaveAsync(group, id, gone)).Code.ToGroupError() : error;
            outcomes[i] = new LeaveGroupResponse.Member
            {
                Id = member.Id,
                InstanceId = member.InstanceId,
                Error = outcome.OrFencedInstance(broker.Image, group, member.Id, member.InstanceId),
            };
        }

        new LeaveGroupResponse { Error = to.Version <= 2 ? outcomes[0].Error : error, Members = outcomes }.Write(to);
    }

    /// <summary>Handles a rejoin. Revoked partitions that the member no longer lists as owned count as released.</summary>
    private async ValueTask<KafkaError> RejoinAsync(
        string id,
        Subscription subscription,
        string group,
        ClientNames names,
        CancellationToken gone
    )
    {
        if (!TryFind(group, id, out GroupImage? image, out MemberImage? member))
        {
            return await SendHeartbeatAsync(group, id, 0, null, gone); // checks with the quorum before reporting an unknown member
        }

        HashSet<TopicPartition> kept = [];
        foreach (Subscription.Topic owned in subscription.Owned)
        {
            names.Find(owned.Name, AccessActions.Consume, out TopicImage? topic);
            kept.UnionWith(
                topic is null ? [] : owned.Partitions.Select(partition => new TopicPartition(topic.Id, new PartitionIndex(partition)))
            );
        }

        MemberPartitions has = image.PartitionsOf(member.Id.Number);
        return await SendHeartbeatAsync(group, id, image.Epoch, [.. has.Assigned, .. has.Revoked.Where(kept.Contains)], gone);
    }

    private async ValueTask<KafkaError> SendHeartbeatAsync(
        string group,
        string member,
        int epoch,
        IReadOnlyList<TopicPartition>? owned,
        CancellationToken gone
    ) =>
        (await broker.Groups.HeartbeatAsync(new Broker.Groups.HeartbeatRequest(group, member, Math.Max(0, epoch), owned), gone))
            .Error
            .Code switch
        {
            ErrorCode.FencedMember => KafkaError.UnknownMemberId, // evicted; must join as a new member
            var code => code.ToGroupError(),
        };

    /// <summary>
    /// Waits for the rebalance to finish, unless this member has partitions to release. Returns the generation for the response.
    /// </summary>
    private async ValueTask<int> WaitForRebalanceAsync(string group, string member, CancellationToken gone)
    {
        long began = time.GetTimestamp();
        while (true)
        {
            MetadataImage image = broker.Image;
            bool isMoving =
                TryFind(group, member, out GroupImage? now, out MemberImage? known)
                && now.IsRebalancing
                && now.PartitionsOf(known.Id.Number).Revoked.Count == 0;
            TimeSpan left = MaxJoinWait - time.GetElapsedTime(began);
            if (!isMoving || left <= TimeSpan.Zero || broker.Stopping.IsCancellationRequested)
            {
                return now?.Epoch ?? 0;
            }

            if (!await WaitForChangeAsync(image, left < HeartbeatInterval ? left : HeartbeatInterval, gone))
            {
                await SendHeartbeatAsync(group, member, now!.Epoch, null, gone);
            }
        }
    }

    /// <summary>Waits for a metadata change. Returns false on timeout.</summary>
    private async ValueTask<bool> WaitForChangeAsync(MetadataImage seen, TimeSpan atMost, CancellationToken gone)
    {
        using CancellationTokenSource timeout = new(atMost, time);
        using CancellationTokenSource either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, gone, broker.Stopping);
        try
        {
            await broker.WaitForChangeAsync(seen.Version, either.Token);
            return true;
        }
        catch (OperationCanceledException) when (!gone.IsCancellationRequested)
        {
            return false;
        }
    }

    private bool TryFind(string group, string member, [NotNullWhen(true)] out GroupImage? image, [NotNullWhen(true)] out MemberImage? found)
    {
        found = null;
        return broker.Image.TryGetGroup(group, out image) && image.FindMember(member).TryGet(out found, out _);
    }
}
