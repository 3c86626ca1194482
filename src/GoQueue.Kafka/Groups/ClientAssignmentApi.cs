using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Serving;
using GoQueue.Metadata.Groups;

namespace GoQueue.Kafka.Groups;

/// <summary>
/// Handles groups in which all members use the classic protocol, so that their leader assigns. Member metadata and assignments pass
/// through unchanged.
/// </summary>
internal sealed class ClientAssignmentApi(IKafkaBroker broker)
{
    public bool Handles(string group) => broker.Image.TryGetGroup(group, out GroupImage? known) && known.IsAssignedByMembers;

    /// <summary>Joins the next round. Writes the response only on success.</summary>
    public async ValueTask<KafkaError> JoinAsync(
        JoinGroupRequest request,
        string group,
        string member,
        ResponseWriter to,
        CancellationToken cancellationToken
    )
    {
        // A static member keeps its membership for its whole session, even if it misses a rebalance.
        bool usesSession = request.RebalanceMillis <= 0 || request.InstanceId is not null;
        RoundStep.Offer offer = new(
            Guid.NewGuid(),
            request.ProtocolType,
            Array.ConvertAll(request.Offers, static one => new RoundPart(one.Name, one.Metadata)),
            TimeSpan.FromMilliseconds(Math.Max(request.RebalanceMillis, usesSession ? request.SessionMillis : 0))
        );
        (KafkaError error, AssignmentRoundResponse? response) = await RunStepAsync(group, member, offer, cancellationToken);
        if (response is null)
        {
            return error;
        }

        broker.Image.TryGetGroup(group, out GroupImage? image);
        new JoinGroupResponse
        {
            Generation = response.Generation,
            ProtocolType = request.ProtocolType,
            Protocol = response.Protocol,
            Leader = MemberProfiles.IdOf(response.Leader, image),
            IsAssigned = response.Leader == member && image?.Protocol?.Phase == RebalancePhase.Stable, // a static leader returns (KIP-814)
            MemberId = MemberProfiles.IdOf(member, image),
            Members =
            [
                .. response.Parts.Select(part => new JoinGroupResponse.Member
                {
                    Id = MemberProfiles.IdOf(part.Name, image),
                    InstanceId = InstanceOf(image, part.Name),
                    Metadata = part.Data,
                }),
            ],
        }.Write(to);
        return KafkaError.None;
    }

    public async ValueTask SyncAsync(
        SyncGroupRequest request,
        string group,
        ResponseWriter to,
        ClientNames names,
        CancellationToken cancellationToken
    )
    {
        RoundPart[] shares = Array.ConvertAll(request.Assignments, one => new RoundPart(
            MemberId.WithoutClientId(one.MemberId),
            one.Partitions
        )
        {
            Partitions = Assignment.PartitionsIn(one.Partitions, names),
        });
        (KafkaError error, AssignmentRoundResponse? response) = await RunStepAsync(
            group,
            request.MemberId,
            new RoundStep.Sync(request.Generation, shares),
            cancellationToken
        );
        error =
            response is { Protocol.Length: > 0 } && (request.Protocol ?? response.Protocol) != response.Protocol
                ? KafkaError.InconsistentGroupProtocol
                : OrIllegalGeneration(error, group, request.Generation);
        new SyncGroupResponse
        {
            Error = error.OrFencedInstance(broker.Image, group, request.MemberId, request.InstanceId),
            ProtocolType = request.ProtocolType,
            Protocol = request.Protocol,
            Partitions = response?.Parts is [{ } own] ? own.Data : [],
        }.Write(to);
    }

    public async ValueTask<KafkaError> CheckAsync(string group, string member, int generation, CancellationToken cancellationToken) =>
        OrIllegalGeneration(
            (await RunStepAsync(group, member, new RoundStep.Check(generation), cancellationToken)).Error,
            group,
            generation
        );

    private KafkaError OrIllegalGeneration(KafkaError error, string group, int generation) =>
        error == KafkaError.RebalanceInProgress
        && broker.Image.TryGetGroup(group, out GroupImage? known)
        && known.Protocol is { Generation: > 0 and int current }
        && current != generation
            ? KafkaError.IllegalGeneration
            : error;

    /// <summary>Repeats a rebalance step until it no longer waits for other members. The response is null on error.</summary>
    private async ValueTask<(KafkaError Error, AssignmentRoundResponse? News)> RunStepAsync(
        string group,
        string member,
        RoundStep step,
        CancellationToken cancellationToken
    )
    {
        while (!broker.Stopping.IsCancellationRequested)
        {
            if (
                !(await broker.Groups.StepAsync(group, member, step, cancellationToken)).TryGet(
                    out AssignmentRoundResponse? response,
                    out Error error
                )
            )
            {
                return (error.Code.ToMemberError(), null);
            }

            if (response.Outcome != RoundOutcome.Waiting)
            {
                return response.Outcome == RoundOutcome.Done ? (KafkaError.None, response) : (KafkaError.RebalanceInProgress, null);
            }

            cancellationToken.ThrowIfCancellationRequested();
        }

        return (KafkaError.NotCoordinator, null);
    }

    private static string? InstanceOf(GroupImage? group, string member) =>
        group is not null && group.FindMember(member).TryGet(out MemberImage? known, out _) ? known.InstanceId : null;
}
