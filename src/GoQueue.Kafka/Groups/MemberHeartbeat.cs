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
    public GroupType Type { get; init; } = GroupType.Exclusive;

    public bool HasPattern { get; init; }

    /// <summary>The member's rebalance timeout; not positive if unchanged.</summary>
    public int RebalanceMillis { get; init; }

    /// <summary>The assignor to use if this heartbeat creates the group.</summary>
    public Assignor Assignor { get; init; } = Assignor.Sticky;

    /// <summary>The partitions that the member owns; null if unchanged.</summary>
    public TopicPartition[]? Owned { get; init; }

    /// <summary>The heartbeat interval. Shorter than Kafka's default of 5 s, so members learn of changes sooner.</summary>
    public const int IntervalMillis = 3000;

    private static readonly TimeSpan Session = TimeSpan.FromSeconds(45);

    public async ValueTask<MemberHeartbeatResult> ProcessAsync(
        IKafkaBroker broker,
        ClientNames names,
        IKafkaClient client,
        CancellationToken gone
    )
    {
        KafkaError error = names.Group(Group, AccessActions.Consume, out string group);
        error = error == KafkaError.None && HasPattern ? KafkaError.InvalidRegularExpression : error;
        return error == KafkaError.None
            ? await ProcessAsync(group, broker, names, client, gone)
            : new MemberHeartbeatResult(error, null, 0, null);
    }

    private async ValueTask<MemberHeartbeatResult> ProcessAsync(
        string group,
        IKafkaBroker broker,
        ClientNames names,
        IKafkaClient client,
        CancellationToken gone
    )
    {
        if (MemberId.Length is 0 or > JoinId.MaxLength)
        {
            return new MemberHeartbeatResult(
                KafkaError.InvalidRequest,
                $"the member ID must have 1 to {JoinId.MaxLength} characters",
                0,
                null
            );
        }

        if (Epoch < 0)
        {
            Error left = await broker.Groups.LeaveAsync(group, MemberId, gone);
            return new MemberHeartbeatResult(IsEvicted(left) ? KafkaError.None : left.Code.ToGroupError(), null, Epoch, null);
        }

        string[]? wanted = null;
        if (Topics is not null && names.Subscribe(Topics, out wanted) is not KafkaError.None and var denied)
        {
            return new MemberHeartbeatResult(denied, null, 0, null);
        }

        MemberImage? known = null;
        if (Epoch > 0)
        {
            Result<HeartbeatResult> beat = await BeatAsync(Epoch, Owned);
            if (!beat.TryGet(out HeartbeatResult? news, out Error lost))
            {
                return new MemberHeartbeatResult(
                    IsEvicted(lost)
                        ? KafkaError.UnknownMemberId.OrFencedInstance(broker.Image, group, MemberId, InstanceId)
                        : lost.Code.ToGroupError(),
                    lost.Detail,
                    0,
                    null
                );
            }

            if (wanted is null || !TryFind(out _, out known) || known.Topics.SequenceEqual(wanted))
            {
                return new MemberHeartbeatResult(KafkaError.None, null, news.Epoch, news.Assignment);
            }
        }

        if (wanted is null)
        {
            return new MemberHeartbeatResult(KafkaError.InvalidRequest, "the first heartbeat must contain a subscription", 0, null);
        }

        if (wanted.Length == 0 && broker.Image.Level < FormatLevel.Two)
        {
            // the client retries shortly
            return new MemberHeartbeatResult(KafkaError.CoordinatorNotAvailable, "an empty subscription requires format level 2", 0, null);
        }

        JoinRequest join = new(group, wanted, Type, Session, InstanceId ?? known?.InstanceId, client.Address)
        {
            Client = client.Software,
            JoinId = MemberId,
            Assignor = Assignor,
            AllowsUnknownTopics = true,
            Profile = new MemberProfile
            {
                ClientId = MemberProfiles.Truncate(client.ClientId),
                IsAssignedByBroker = true,

                // The coordinator's timer starts up to one interval before the member learns of a revocation.
                RebalanceTimeoutMillis =
                    RebalanceMillis > 0
                        ? int.CreateSaturating((long)RebalanceMillis + IntervalMillis)
                        : known?.Profile?.RebalanceTimeoutMillis ?? 0,
            },
        };
        if (!(await broker.Groups.JoinAsync(join, gone)).TryGet(out Membership? joined, out Error error))
        {
            KafkaError rejection = error.Code == ErrorCode.DuplicateInstance ? KafkaError.UnreleasedInstanceId : error.Code.ToGroupError();
            return new MemberHeartbeatResult(rejection, error.Detail, 0, null);
        }

        if (TryFind(out GroupImage? now, out MemberImage? self) && now.PartitionsOf(self.Id.Number).Revoked.Count > 0)
        {
            // Release revocations that an existing member never received: a joining member owns no partitions.
            await BeatAsync(joined.Epoch, joined.Assignment);
        }

        return new MemberHeartbeatResult(KafkaError.None, null, joined.Epoch, joined.Assignment);

        ValueTask<Result<HeartbeatResult>> BeatAsync(int epoch, IReadOnlyList<TopicPartition>? owned) =>
            broker.Groups.HeartbeatAsync(new Broker.Groups.HeartbeatRequest(group, MemberId, epoch, owned), gone);

        bool TryFind([NotNullWhen(true)] out GroupImage? image, [NotNullWhen(true)] out MemberImage? member)
        {
            member = null;
            return broker.Image.TryGetGroup(group, out image) && image.FindMember(MemberId).TryGet(out member, out _);
        }
    }

    private static bool IsEvicted(Error error) => error.Code is ErrorCode.FencedMember or ErrorCode.UnknownMember or ErrorCode.UnknownGroup;
}

/// <param name="Assigned">Null on error, or if the member left.</param>
internal readonly record struct MemberHeartbeatResult(
    KafkaError Error,
    string? ErrorMessage,
    int Epoch,
    IReadOnlyList<TopicPartition>? Assigned
);
