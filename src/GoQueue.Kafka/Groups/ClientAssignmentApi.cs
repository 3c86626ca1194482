using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Serving;
using GoQueue.Metadata.Groups;

namespace GoQueue.Kafka.Groups;

/// <summary>
/// Handles classic groups with client-side assignment: Connect workers, Streams, and consumers with a custom assignor. Member metadata and
/// assignments pass through unchanged.
/// </summary>
internal sealed class ClientAssignmentApi(IKafkaBroker broker)
{
    /// <summary>
    /// Returns whether the join uses client-side assignment. Existing members determine the mode. For an empty group, the broker assigns if
    /// it supports the client's preferred strategy.
    /// </summary>
    public bool Handles(JoinGroupRequest request, string group) =>
        request.ProtocolType != Subscription.ProtocolType
        || (
            broker.Image.TryGetGroup(group, out GroupImage? known) && known.Members.Count > 0
                ? known.IsAssignedByMembers || !request.Offers.Any(static offer => Subscription.IsBuiltIn(offer.Name))
                : request.Offers is [{ } first, ..] && !Subscription.IsBuiltIn(first.Name)
        );

    public bool Handles(string group) => broker.Image.TryGetGroup(group, out GroupImage? known) && known.IsAssignedByMembers;

    /// <param name="isNew">The client is not a member yet, or does not know that it is.</param>
    public async ValueTask JoinAsync(
        JoinGroupRequest request,
        bool isNew,
        string group,
        ResponseWriter to,
        IKafkaClient client,
        CancellationToken gone
    )
    {
        (KafkaError error, string member) = (KafkaError.None, request.MemberId);
        if (isNew)
        {
            JoinRequest join = new(
                group,
                [],
                GroupType.Exclusive,
                TimeSpan.FromMilliseconds(request.SessionMillis),
                request.InstanceId,
                client.Address
            )
            {
                Client = client.Software,
                JoinId = member.Length > 0 ? member : null,
                IsAssignedByMembers = true,
                Profile = MemberProfiles.Of(request, client.ClientId),
            };
            (error, member) = (await broker.Groups.JoinAsync(join, gone)).TryGet(out Membership? joined, out Error refused)
                ? (KafkaError.None, joined.Member)
                : (refused.Code.ToGroupError(), member);
        }

        RoundStep.Offer offer = new(
            Guid.NewGuid(),
            request.ProtocolType,
            Array.ConvertAll(request.Offers, static one => new RoundPart(one.Name, one.Metadata)),
            TimeSpan.FromMilliseconds(Math.Max(request.RebalanceMillis, request.SessionMillis))
        );
        (error, AssignmentRoundResponse? response) =
            error == KafkaError.None ? await RunStepAsync(group, member, offer, gone) : (error, null);
        if (response is null)
        {
            request.Write(to, error.OrFencedInstance(broker.Image, group, member, request.InstanceId), -1, member);
            return;
        }

        broker.Image.TryGetGroup(group, out GroupImage? image);
        new JoinGroupResponse
        {
            Generation = response.Generation,
            ProtocolType = request.ProtocolType,
            Protocol = response.Protocol,
            Leader = response.Leader,
            MemberId = member,
            Members =
            [
                .. response.Parts.Select(part => new JoinGroupResponse.Member
                {
                    Id = part.Name,
                    InstanceId = InstanceOf(image, part.Name),
                    Metadata = part.Data,
                }),
            ],
        }.Write(to);
    }

    public async ValueTask SyncAsync(SyncGroupRequest request, string group, ResponseWriter to, ClientNames names, CancellationToken gone)
    {
        RoundPart[] shares = Array.ConvertAll(request.Assignments, one => new RoundPart(one.MemberId, one.Partitions)
        {
            Partitions = Assignment.PartitionsIn(one.Partitions, names),
        });
        (KafkaError error, AssignmentRoundResponse? response) = await RunStepAsync(
            group,
            request.MemberId,
            new RoundStep.Sync(request.Generation, shares),
            gone
        );
        new SyncGroupResponse
        {
            Error = error.OrFencedInstance(broker.Image, group, request.MemberId, request.InstanceId),
            ProtocolType = request.ProtocolType,
            Protocol = request.Protocol,
            Partitions = response?.Parts is [{ } own] ? own.Data : [],
        }.Write(to);
    }

    public async ValueTask<KafkaError> CheckAsync(string group, string member, int generation, CancellationToken gone) =>
        (await RunStepAsync(group, member, new RoundStep.Check(generation), gone)).Error;

    /// <summary>Repeats a rebalance step until it no longer waits for other members. The response is null on error.</summary>
    private async ValueTask<(KafkaError Error, AssignmentRoundResponse? News)> RunStepAsync(
        string group,
        string member,
        RoundStep step,
        CancellationToken gone
    )
    {
        while (!broker.Stopping.IsCancellationRequested)
        {
            if (!(await broker.Groups.StepAsync(group, member, step, gone)).TryGet(out AssignmentRoundResponse? response, out Error error))
            {
                // evicted; must join as a new member
                return (error.Code == ErrorCode.FencedMember ? KafkaError.UnknownMemberId : error.Code.ToGroupError(), null);
            }

            if (response.Outcome != RoundOutcome.Waiting)
            {
                return response.Outcome == RoundOutcome.Done ? (KafkaError.None, response) : (KafkaError.RebalanceInProgress, null);
            }

            gone.ThrowIfCancellationRequested();
        }

        return (KafkaError.NotCoordinator, null);
    }

    private static string? InstanceOf(GroupImage? group, string member) =>
        group is not null && group.FindMember(member).TryGet(out MemberImage? known, out _) ? known.InstanceId : null;
}
