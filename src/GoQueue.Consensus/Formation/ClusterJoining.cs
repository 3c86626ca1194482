using System.Buffers;
using GoQueue.Consensus.Encoding;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Core.Peers;
using GoQueue.Metadata.Quorum;
using Microsoft.Extensions.Logging;

namespace GoQueue.Consensus.Formation;

/// <summary>
/// Adds a node as a learner to a cluster that formed without its incarnation. The node asks any member, which forwards the request to the
/// leader.
/// </summary>
public static class ClusterJoining
{
    private const byte Version = 1;

    /// <summary>
    /// An incarnation seen within this time is considered alive, so another one with the same node id is a duplicate node.
    /// </summary>
    private static readonly TimeSpan LivenessWindow = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(500);

    /// <summary>Starts serving join requests.</summary>
    public static void Serve(IPeerTransport transport, IMetadataQuorum quorum, ILogger log) =>
        transport.OnCall(PeerMessageKind.FormationGenesis, (message, cancellationToken) =>
            HandleJoinAsync(transport, quorum, log, message, cancellationToken)
        );

    /// <summary>
    /// Retries until the cluster accepts this incarnation. This node's Raft log must be open, because replication starts immediately.
    /// </summary>
    /// <param name="contacts">Returns the nodes to ask. Called for every round of attempts.</param>
    public static async Task JoinAsync(
        IPeerTransport transport,
        QuorumMember self,
        Func<IReadOnlyList<NodeId>> contacts,
        TimeProvider time,
        ILogger log,
        CancellationToken cancellationToken
    )
    {
        string said = string.Empty;
        while (true)
        {
            foreach (NodeId contact in contacts())
            {
                Result<SharedBuffer> response =
                    contact == self.Node
                        ? new Error(ErrorCode.Unreachable, "this node")
                        : await transport.CallAsync(
                            contact,
                            PeerMessageKind.FormationGenesis,
                            PeerChannel.Request,
                            Encode(self, isPassedOn: false),
                            RequestTimeout,
                            cancellationToken
                        );
                if (response.IsOk)
                {
                    response.Value.Release();
                    Log.Joined(log, contact);
                    return;
                }

                if (response.Error.Code is not (ErrorCode.Unreachable or ErrorCode.MetadataUnavailable) && said != response.Error.Detail)
                {
                    said = response.Error.Detail;
                    Log.NotTakenIn(log, contact, response.Error.ToString());
                }
            }

            await Task.Delay(RetryDelay, time, cancellationToken);
        }
    }

    private static async ValueTask<Result<PeerReply>> HandleJoinAsync(
        IPeerTransport transport,
        IMetadataQuorum quorum,
        ILogger log,
        PeerMessage message,
        CancellationToken cancellationToken
    )
    {
        if (!Decode(message.Payload.Span).TryGet(out (QuorumMember Member, bool IsPassedOn) asked, out Error damaged))
        {
            return damaged;
        }

        if (!asked.IsPassedOn && (asked.Member.Node != message.From || asked.Member.Incarnation != message.Incarnation))
        {
            return new Error(ErrorCode.MalformedRequest, $"node {message.From} asked for node {asked.Member.Node}");
        }

        QuorumStatus status = quorum.Status;
        if (status.IsLeader)
        {
            return await AddAsync(quorum, status, asked.Member, log, cancellationToken) is { } rejection
                ? rejection
                : new PeerReply(SharedBuffer.Rent(0));
        }

        if (asked.IsPassedOn || status.Leader is not { } leader || leader == transport.Self)
        {
            return new Error(
                ErrorCode.MetadataUnavailable,
                $"node {transport.Self} is not the leader of the metadata quorum and knows no leader"
            );
        }

        Result<SharedBuffer> response = await transport.CallAsync(
            leader,
            PeerMessageKind.FormationGenesis,
            PeerChannel.Request,
            Encode(asked.Member, isPassedOn: true),
            RequestTimeout,
            cancellationToken
        );
        return response.IsOk ? new PeerReply(response.Value) : response.Error;
    }

    /// <summary>Adds a learner. First removes a previous incarnation with the same node id, or fails if that one is still alive.</summary>
    private static async Task<Error?> AddAsync(
        IMetadataQuorum quorum,
        QuorumStatus status,
        QuorumMember member,
        ILogger log,
        CancellationToken cancellationToken
    )
    {
        QuorumMemberStatus? before = status.Members.FirstOrDefault(other => other.Member.Node == member.Node);
        if (before is not null && before.Member.Incarnation != member.Incarnation)
        {
            if (before.SinceLastContact < LivenessWindow)
            {
                return new Error(
                    ErrorCode.PreconditionFailed,
                    $"node {member.Node} is running with incarnation {before.Member.Incarnation}, but the joining node has "
                        + $"{member.Incarnation}: check for two nodes with the same id, or retry shortly"
                );
            }

            Log.ReplacingDisk(log, member.Node, before.Member.Incarnation, member.Incarnation);
            if (await quorum.RemoveAsync(member.Node, before.Member.Incarnation, cancellationToken) is { } rejection)
            {
                return rejection;
            }
        }

        return await quorum.AddLearnerAsync(member, cancellationToken);
    }

    private static SharedBuffer Encode(QuorumMember member, bool isPassedOn)
    {
        ArrayBufferWriter<byte> to = new();
        to.WriteByte(Version);
        to.WriteBoolean(isPassedOn);
        to.WriteMember(member);
        return SharedBuffer.CopyOf(to.WrittenSpan);
    }

    private static Result<(QuorumMember Member, bool IsPassedOn)> Decode(ReadOnlySpan<byte> bytes)
    {
        FieldReader from = new(bytes);
        byte version = from.ReadByte();
        bool isPassedOn = from.ReadBoolean();
        QuorumMember member = from.ReadMember();
        if (!from.IsAtEnd || version != Version)
        {
            return new Error(ErrorCode.MalformedRequest, "the join request is corrupt or has an unsupported version");
        }

        return MemberRules.Validate(member) is { } error ? error : (member, isPassedOn);
    }
}
