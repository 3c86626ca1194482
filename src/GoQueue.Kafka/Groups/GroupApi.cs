using System.Diagnostics.CodeAnalysis;
using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Serving;
using GoQueue.Metadata;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;

namespace GoQueue.Kafka.Groups;

/// <summary>
/// Implements the classic group protocol. While all members use it, their leader assigns (<see cref="ClientAssignmentApi"/>). In a group
/// that also has other members, the broker assigns and the group epoch serves as the generation. A member's assignment is then derived
/// from the metadata, and later assignments and revocations make the member rejoin.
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

    private readonly ClientAssignmentApi rounds = new(broker);

    public async ValueTask JoinAsync(
        JoinGroupRequest request,
        ResponseWriter to,
        ClientNames names,
        IKafkaClient client,
        CancellationToken cancellationToken
    )
    {
        KafkaError error = names.Group(request.Group, AccessActions.Consume, out string group);
        ClassicJoin join = new(broker, names, client, request, group);
        error = error == KafkaError.None ? join.Validate() : error;
        error = error == KafkaError.None ? await join.AuthorizeAsync(cancellationToken) : error;
        if (error == KafkaError.None && request is { MemberId.Length: 0, InstanceId: null } && to.Version >= FirstWithMemberIds)
        {
            request.Write(to, KafkaError.MemberIdRequired, -1, $"{ClassicJoin.PendingMemberPrefix}{Guid.NewGuid():N}");
            return;
        }

        (error, string member) = error == KafkaError.None ? await join.RegisterAsync(cancellationToken) : (error, request.MemberId);
        if (error == KafkaError.None && rounds.Handles(group))
        {
            error = await rounds.JoinAsync(request, group, member, to, cancellationToken);
            if (error == KafkaError.None)
            {
                return;
            }

            error = error == KafkaError.RebalanceInProgress ? KafkaError.None : error; // the broker has taken over the assignment
        }

        error =
            error == KafkaError.None
                ? await RejoinAsync(member, request.ReadSubscription()?.Owned ?? [], group, names, cancellationToken)
                : error;
        int generation = error == KafkaError.None ? await WaitForRebalanceAsync(group, member, cancellationToken) : -1;
        member = broker.Image.TryGetGroup(group, out GroupImage? joined) ? MemberProfiles.IdOf(member, joined) : member;
        request.Write(to, error.OrFencedInstance(broker.Image, group, member, request.InstanceId), generation, member);
    }

    public async ValueTask SyncAsync(SyncGroupRequest request, ResponseWriter to, ClientNames names, CancellationToken cancellationToken)
    {
        KafkaError error = names.Group(request.Group, AccessActions.Consume, out string group);
        error =
            error == KafkaError.None ? await names.AuthorizeMemberAsync(group, request.MemberId, MemberUse.Act, cancellationToken) : error;
        bool hasLeader = rounds.Handles(group);
        error =
            error == KafkaError.None && !hasLeader
                ? await SendHeartbeatAsync(group, request.MemberId, request.Generation, null, cancellationToken)
                : error;
        if (error == KafkaError.None && (hasLeader || rounds.Handles(group)))
        {
            await rounds.SyncAsync(request, group, to, names, cancellationToken);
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

    public async ValueTask HeartbeatAsync(
        HeartbeatRequest request,
        ResponseWriter to,
        ClientNames names,
        CancellationToken cancellationToken
    )
    {
        KafkaError error = names.Group(request.Group, AccessActions.Consume, out string group);
        error =
            error == KafkaError.None ? await names.AuthorizeMemberAsync(group, request.MemberId, MemberUse.Act, cancellationToken) : error;
        bool hasLeader = rounds.Handles(group);
        error =
            error == KafkaError.None && !hasLeader
                ? await SendHeartbeatAsync(group, request.MemberId, request.Generation, null, cancellationToken)
                : error;
        if (error == KafkaError.None && (hasLeader || rounds.Handles(group)))
        {
            error = await rounds.CheckAsync(group, request.MemberId, request.Generation, cancellationToken);
        }
        else if (error == KafkaError.None && TryFind(group, request.MemberId, out GroupImage? image, out MemberImage? member))
        {
            MemberPartitions has = image.PartitionsOf(member.Id.Number);
            bool isTold = has.Revoked.Count == 0 && has.Assigned.All(partition => image.OwnerOf(partition).Epoch <= request.Generation);
            error = isTold ? KafkaError.None : KafkaError.RebalanceInProgress;
        }

        new HeartbeatResponse { Error = error.OrFencedInstance(broker.Image, group, request.MemberId, request.InstanceId) }.Write(to);
    }

    /// <summary>Handles a rejoin. Revoked partitions that the member no longer lists as owned count as released.</summary>
    private async ValueTask<KafkaError> RejoinAsync(
        string id,
        Subscription.Topic[] stillOwned,
        string group,
        ClientNames names,
        CancellationToken cancellationToken
    )
    {
        if (!TryFind(group, id, out GroupImage? image, out MemberImage? member))
        {
            return await SendHeartbeatAsync(group, id, 0, null, cancellationToken); // checks with the quorum before reporting an unknown member
        }

        HashSet<TopicPartition> kept = [];
        foreach (Subscription.Topic owned in stillOwned)
        {
            names.Find(owned.Name, AccessActions.Consume, out TopicImage? topic);
            kept.UnionWith(
                topic is null ? [] : owned.Partitions.Select(partition => new TopicPartition(topic.Id, new PartitionIndex(partition)))
            );
        }

        MemberPartitions has = image.PartitionsOf(member.Id.Number);
        return await SendHeartbeatAsync(group, id, image.Epoch, [.. has.Assigned, .. has.Revoked.Where(kept.Contains)], cancellationToken);
    }

    private async ValueTask<KafkaError> SendHeartbeatAsync(
        string group,
        string member,
        int epoch,
        IReadOnlyList<TopicPartition>? owned,
        CancellationToken cancellationToken
    ) =>
        (
            await broker.Groups.HeartbeatAsync(
                new Broker.Groups.HeartbeatRequest(group, member, Math.Max(0, epoch), owned),
                cancellationToken
            )
        ).Error.Code.ToMemberError();

    /// <summary>
    /// Waits for the rebalance to finish, unless this member has partitions to release. Returns the generation for the response.
    /// </summary>
    private async ValueTask<int> WaitForRebalanceAsync(string group, string member, CancellationToken cancellationToken)
    {
        long began = time.GetTimestamp();
        while (true)
        {
            MetadataImage image = broker.Image;
            bool isMoving =
                TryFind(group, member, out GroupImage? now, out MemberImage? known)
                && now is { IsRebalancing: true, IsAssignedByMembers: false }
                && now.PartitionsOf(known.Id.Number).Revoked.Count == 0;
            TimeSpan left = MaxJoinWait - time.GetElapsedTime(began);
            if (!isMoving || left <= TimeSpan.Zero || broker.Stopping.IsCancellationRequested)
            {
                return now?.Epoch ?? 0;
            }

            if (!await WaitForChangeAsync(image, left < HeartbeatInterval ? left : HeartbeatInterval, cancellationToken))
            {
                await SendHeartbeatAsync(group, member, now!.Epoch, null, cancellationToken);
            }
        }
    }

    /// <summary>Waits for a metadata change. Returns false on timeout.</summary>
    private async ValueTask<bool> WaitForChangeAsync(MetadataImage seen, TimeSpan atMost, CancellationToken cancellationToken)
    {
        using CancellationTokenSource timeout = new(atMost, time);
        using CancellationTokenSource either = CancellationTokenSource.CreateLinkedTokenSource(
            timeout.Token,
            cancellationToken,
            broker.Stopping
        );
        try
        {
            await broker.WaitForChangeAsync(seen.Version, either.Token);
            return true;
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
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
