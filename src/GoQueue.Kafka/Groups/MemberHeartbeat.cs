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
/// The newer group protocol (KIP-848) is the broker's own, under other names. Members draw their ids themselves, and join with them. Share groups (KIP-932) do the same, but have nothing to give back.
/// </summary>
/// <param name="Epoch">0 to join, negative to leave, else the newest that the member was told.</param>
/// <param name="Topics">What it reads; null for the same as before.</param>
internal sealed record MemberHeartbeat(string Group, string MemberId, int Epoch, string? InstanceId, string[]? Topics)
{
    public GroupType Type { get; init; } = GroupType.Exclusive;

    public bool HasPattern { get; init; }

    /// <summary>Of a group that it makes.</summary>
    public Assignor Assignor { get; init; } = Assignor.Sticky;

    /// <summary>What it has now; null for the same as before.</summary>
    public TopicPartition[]? Owned { get; init; }

    /// <summary>How often members are to be heard of. Default of Kafka: 5 s; less brings news sooner.</summary>
    public const int IntervalMillis = 3000;

    private static readonly TimeSpan Session = TimeSpan.FromSeconds(45);

    public async ValueTask<MemberNews> HearAsync(IKafkaBroker broker, ClientNames names, IKafkaClient client, CancellationToken gone)
    {
        KafkaError error = names.Group(Group, AccessActions.Consume, out string group);
        error = error == KafkaError.None && HasPattern ? KafkaError.InvalidRegularExpression : error;
        return error == KafkaError.None ? await HearAsync(group, broker, names, client, gone) : new MemberNews(error, null, 0, null);
    }

    private async ValueTask<MemberNews> HearAsync(string group, IKafkaBroker broker, ClientNames names, IKafkaClient client, CancellationToken gone)
    {
        if (Epoch < 0)
        {
            Error left = await broker.Groups.LeaveAsync(group, MemberId, gone);
            return new MemberNews(IsOut(left) ? KafkaError.None : left.Code.ToGroupError(), null, Epoch, null);
        }

        string[]? wanted = null;
        if (Topics is not null)
        {
            List<string> there = [];
            foreach (string name in Topics)
            {
                if (names.Find(name, AccessActions.Consume, out TopicImage? topic) == KafkaError.TopicAuthorizationFailed)
                {
                    return new MemberNews(KafkaError.TopicAuthorizationFailed, null, 0, null);
                }

                there.Add(topic?.Name ?? string.Empty);
            }

            wanted = [.. there.Where(static name => name.Length > 0).Distinct().Order(StringComparer.Ordinal)];
        }

        if (Epoch > 0)
        {
            Result<HeartbeatResult> beat = await BeatAsync(Epoch, Owned);
            if (!beat.TryGet(out HeartbeatResult? news, out Error lost))
            {
                return new MemberNews(IsOut(lost) ? KafkaError.UnknownMemberId : lost.Code.ToGroupError(), lost.Detail, 0, null);
            }

            if (wanted is null || !TryFind(out _, out MemberImage? known) || known.Topics.SequenceEqual(wanted))
            {
                return new MemberNews(KafkaError.None, null, news.Epoch, news.Assignment);
            }
        }

        if (wanted is not { Length: > 0 })
        {
            return new MemberNews(KafkaError.CoordinatorNotAvailable, "none of these topics exists yet", 0, null); // the client asks again soon
        }

        JoinRequest join = new(group, wanted, Type, Session, InstanceId, client.Address) { Client = client.Software, JoinId = MemberId, Assignor = Assignor };
        if (!(await broker.Groups.JoinAsync(join, gone)).TryGet(out Membership? joined, out Error refused))
        {
            return new MemberNews(refused.Code.ToGroupError(), refused.Detail, 0, null);
        }

        if (TryFind(out GroupImage? now, out MemberImage? self) && now.PartitionsOf(self.Id.Number).Revoked.Count > 0)
        {
            await BeatAsync(joined.Epoch, joined.Assignment); // it was a member already and never heard of those: who joins reads nothing
        }

        return new MemberNews(KafkaError.None, null, joined.Epoch, joined.Assignment);

        ValueTask<Result<HeartbeatResult>> BeatAsync(int epoch, IReadOnlyList<TopicPartition>? owned) => broker.Groups.HeartbeatAsync(new Broker.Groups.HeartbeatRequest(group, MemberId, epoch, owned), gone);

        bool TryFind([NotNullWhen(true)] out GroupImage? image, [NotNullWhen(true)] out MemberImage? member)
        {
            member = null;
            return broker.Image.TryGetGroup(group, out image) && image.FindMember(MemberId).TryGet(out member, out _);
        }
    }

    private static bool IsOut(Error error) => error.Code is ErrorCode.FencedMember or ErrorCode.UnknownMember or ErrorCode.UnknownGroup;
}

/// <param name="Assigned">Null with an error, and for one that left.</param>
internal readonly record struct MemberNews(KafkaError Error, string? Why, int Epoch, IReadOnlyList<TopicPartition>? Assigned);
