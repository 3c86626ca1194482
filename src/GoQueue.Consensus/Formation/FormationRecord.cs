using System.Buffers;
using GoQueue.Consensus.Encoding;
using GoQueue.Core;
using GoQueue.Core.Fields;

namespace GoQueue.Consensus.Formation;

/// <summary>A node's progress in cluster formation. The numbers are part of the file and message formats.</summary>
public enum FormationStage : byte
{
    /// <summary>This node has accepted the genesis. Only the coordinator may decide it, once every member has accepted.</summary>
    Accepted = 1,

    /// <summary>The accepted proposal can never be decided. The record is kept as proof that the node has never voted.</summary>
    Released = 2,

    /// <summary>The genesis is decided and includes this node. A final stage.</summary>
    Formed = 3,

    /// <summary>The cluster formed without this incarnation, which must join it.</summary>
    Joining = 4,

    /// <summary>The cluster added this incarnation as a learner. A final stage.</summary>
    Joined = 5,
}

/// <summary>Identifies a genesis proposal by its coordinator and attempt.</summary>
/// <param name="Attempt">Numbers the coordinator's proposals from 1, so that stale messages can be detected.</param>
/// <param name="Id">A unique id generated for each proposal.</param>
public sealed record FormationProposal(NodeId Coordinator, Guid Incarnation, long Attempt, Guid Id);

/// <summary>A node's persisted formation state. It is durable before it is sent to any other node.</summary>
/// <param name="OwnAttempts">The number of proposals that this node has created.</param>
public sealed record FormationRecord(FormationStage Stage, FormationProposal Proposal, Genesis Genesis, long OwnAttempts)
{
    /// <summary>True if the cluster exists, with or without this incarnation.</summary>
    public bool IsDecided => Stage is FormationStage.Formed or FormationStage.Joining or FormationStage.Joined;

    internal void Write(IBufferWriter<byte> to)
    {
        to.WriteByte((byte)Stage);
        to.WriteInt64(OwnAttempts);
        to.WriteName(Proposal.Coordinator.Value);
        to.WriteGuid(Proposal.Incarnation);
        to.WriteInt64(Proposal.Attempt);
        to.WriteGuid(Proposal.Id);
        ArrayBufferWriter<byte> genesis = new();
        Genesis.Write(genesis);
        to.WriteBlob(genesis.WrittenSpan);
    }

    /// <summary>Reads a record. If it is malformed, marks the reader as broken and returns null.</summary>
    internal static FormationRecord? Read(ref FieldReader from)
    {
        FormationStage stage = (FormationStage)from.ReadByte();
        long ownAttempts = from.ReadNumber();
        FormationProposal proposal = new(
            new NodeId(from.ReadName(MemberRules.MaxNodeIdLength)),
            from.ReadGuid(),
            from.ReadNumber(),
            from.ReadGuid()
        );
        Result<Genesis> genesis = Genesis.Read(from.ReadBlob(MaxGenesisBytes));
        if (
            from.IsBroken
            || !genesis.IsOk
            || stage is < FormationStage.Accepted or > FormationStage.Joined
            || proposal.Coordinator.Value.Length == 0
        )
        {
            from.Break();
            return null;
        }

        return new FormationRecord(stage, proposal, genesis.Value, ownAttempts);
    }

    /// <summary>An upper bound on the size of a genesis with the most members and the longest names.</summary>
    internal const int MaxGenesisBytes = 64 << 10;
}
