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

    /// <summary>The same fields as a question that changes nothing. Release 0.4.0 and earlier reject it as malformed.</summary>
    private const byte QueryVersion = 2;

    /// <summary>
    /// An incarnation seen within this time is considered alive, so another one with the same node id is a duplicate node.
    /// </summary>
    private static readonly TimeSpan LivenessWindow = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan QueryTimeout = TimeSpan.FromSeconds(1);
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

    /// <summary>Returns the quorum leader's explanation if this incarnation is no longer a member, and otherwise null.</summary>
    public static async Task<string?> FindRemovalAsync(
        IPeerTransport transport,
        QuorumMember self,
        IEnumerable<NodeId> contacts,
        CancellationToken cancellationToken
    )
    {
        foreach (NodeId contact in contacts)
        {
            Result<SharedBuffer> response = await transport.CallAsync(
                contact,
                PeerMessageKind.FormationGenesis,
                PeerChannel.Request,
                Encode(self, isPassedOn: false, QueryVersion),
                QueryTimeout,
                cancellationToken
            );
            if (response.IsOk)
            {
                response.Value.Release();
                return null;
            }

            if (response.Error.Code == ErrorCode.UnknownNode)
            {
                return response.Error.Detail;
            }
        }

        return null;
    }

    private static async ValueTask<Result<PeerReply>> HandleJoinAsync(
        IPeerTransport transport,
        IMetadataQuorum quorum,
        ILogger log,
        PeerMessage message,
        CancellationToken cancellationToken
    )
    {
        if (!Decode(message.Payload.Span).TryGet(out (QuorumMember Member, bool IsPassedOn, byte Version) asked, out Error damaged))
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
            Error? error =
                asked.Version == QueryVersion
                    ? CheckMember(status, asked.Member)
                    : await AddAsync(quorum, status, asked.Member, log, cancellationToken);
            return error is { } rejection ? rejection : new PeerReply(SharedBuffer.Rent(0));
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
            Encode(asked.Member, isPassedOn: true, asked.Version),
            RequestTimeout,
            cancellationToken
        );
        return response.IsOk ? new PeerReply(response.Value) : response.Error;
    }

    private static Error? CheckMember(QuorumStatus status, QuorumMember member) =>
        status.Members.FirstOrDefault(other => other.Member.Node == member.Node)?.Member.Incarnation is var current
        && current == member.Incarnation
            ? null
            : new Error(
                ErrorCode.UnknownNode,
                current is null
                    ? $"node {member.Node} was removed from the cluster. To add it again, stop it, run `goqueue data set-aside` on its data "
                        + "directory, start it and run `goqueue cluster add`"
                    : $"node {member.Node} has joined with another data directory. This one replaces it when no process runs on the other one"
            );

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

    private static SharedBuffer Encode(QuorumMember member, bool isPassedOn, byte version = Version)
    {
        ArrayBufferWriter<byte> to = new();
        to.WriteByte(version);
        to.WriteBoolean(isPassedOn);
        to.WriteMember(member);
        return SharedBuffer.CopyOf(to.WrittenSpan);
    }

    private static Result<(QuorumMember Member, bool IsPassedOn, byte Version)> Decode(ReadOnlySpan<byte> bytes)
    {
        FieldReader from = new(bytes);
        byte version = from.ReadByte();
        bool isPassedOn = from.ReadBoolean();
        QuorumMember member = from.ReadMember();
        if (!from.IsAtEnd || version is not (Version or QueryVersion))
        {
            return new Error(ErrorCode.MalformedRequest, "the join request is corrupt or has an unsupported version");
        }

        return MemberRules.Validate(member) is { } error ? error : (member, isPassedOn, version);
    }
}
