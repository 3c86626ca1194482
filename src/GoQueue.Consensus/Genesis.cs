using System.Buffers;
using GoQueue.Consensus.Encoding;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Metadata.Cluster;
using GoQueue.Metadata.Quorum;

namespace GoQueue.Consensus;

/// <summary>
/// A cluster's id and initial members. Formation agrees on it once and every member stores it. It is the initial Raft configuration: a node
/// with an empty log votes only under the genesis that it accepted.
/// </summary>
/// <param name="ClusterId">A <see cref="ClusterName"/>.</param>
/// <param name="Voters">1 to <see cref="MaxVoters"/> members, sorted by node id. Ids are unique across voters and learners.</param>
/// <param name="Learners">0 to <see cref="MaxMembers"/> members, sorted by node id.</param>
public sealed record Genesis(string ClusterId, IReadOnlyList<QuorumMember> Voters, IReadOnlyList<QuorumMember> Learners)
{
    public const int MaxVoters = 5;

    public const int MaxMembers = 100;

    private const byte Version = 1;
    private const byte VersionWithEngine = 2; // Not used for the built-in engine, so that older programs can still read such a genesis.

    /// <summary>The Raft engine of this cluster's quorum.</summary>
    public MetadataEngine Engine { get; init; }

    /// <summary>Returns null if the genesis is valid, or else the violated constraint.</summary>
    public Error? Validate()
    {
        if (ClusterName.Validate(ClusterId, "cluster id") is { } bad)
        {
            return bad;
        }

        if (Voters.Count is < 1 or > MaxVoters || Learners.Count > MaxMembers)
        {
            return Invalid(
                $"a genesis has 1 to {MaxVoters} voters and at most {MaxMembers} learners, not {Voters.Count} and {Learners.Count}"
            );
        }

        HashSet<NodeId> seen = [];
        foreach (QuorumMember member in Voters.Concat(Learners))
        {
            if (MemberRules.Validate(member) is { } error)
            {
                return error;
            }

            if (!seen.Add(member.Node))
            {
                return Invalid($"node {member.Node} is in the genesis twice");
            }
        }

        return IsOrdered(Voters) && IsOrdered(Learners) ? null : Invalid("the members of a genesis are ordered by node id");
    }

    /// <summary>Writes the genesis in its wire and storage format (docs/internals/formats/raft-log.md). It must be valid.</summary>
    public void Write(IBufferWriter<byte> destination)
    {
        Invariant.Check(Validate() is null, "a genesis is validated before it is written");
        bool isOwn = Engine == MetadataEngine.Builtin;
        destination.WriteByte(isOwn ? Version : VersionWithEngine);
        destination.WriteName(ClusterId);
        destination.WriteMembers(Voters);
        destination.WriteMembers(Learners);
        if (!isOwn)
        {
            destination.WriteByte((byte)Engine);
        }
    }

    /// <summary>
    /// Parses one genesis, allowing no trailing bytes. Errors: <c>CorruptLog</c> for corruption, <c>UnsupportedBatchVersion</c> for a newer
    /// format.
    /// </summary>
    public static Result<Genesis> Read(ReadOnlySpan<byte> bytes)
    {
        FieldReader from = new(bytes);
        byte version = from.ReadByte();
        if (!from.IsBroken && version is not (Version or VersionWithEngine))
        {
            return new Error(
                ErrorCode.UnsupportedBatchVersion,
                $"the genesis has format version {version} and this program supports up to {VersionWithEngine}; start a newer "
                    + "goqueue-server"
            );
        }

        Genesis read = new(from.ReadName(ClusterName.MaxLength), from.ReadMembers(MaxVoters), from.ReadMembers(MaxMembers))
        {
            Engine = version == VersionWithEngine ? (MetadataEngine)from.ReadByte() : MetadataEngine.Builtin,
        };
        if (!from.IsAtEnd)
        {
            return new Error(ErrorCode.CorruptLog, $"the fields of the genesis do not fit its {bytes.Length} bytes");
        }

        if (version == VersionWithEngine && read.Engine != MetadataEngine.DotNext)
        {
            return new Error(
                ErrorCode.UnsupportedBatchVersion,
                $"this cluster uses metadata engine {(byte)read.Engine}, which this program does not support; start a newer "
                    + "goqueue-server"
            );
        }

        return read.Validate() is { } broken ? new Error(ErrorCode.CorruptLog, "the genesis is invalid: " + broken.Detail) : read;
    }

    public bool Equals(Genesis? other) =>
        other is not null
        && ClusterId == other.ClusterId
        && Engine == other.Engine
        && Voters.SequenceEqual(other.Voters)
        && Learners.SequenceEqual(other.Learners);

    public override int GetHashCode() => HashCode.Combine(ClusterId, Engine, Voters.Count, Learners.Count);

    private static bool IsOrdered(IReadOnlyList<QuorumMember> members)
    {
        for (int i = 1; i < members.Count; i++)
        {
            if (members[i - 1].Node.CompareTo(members[i].Node) >= 0)
            {
                return false;
            }
        }

        return true;
    }

    private static Error Invalid(string detail) => new(ErrorCode.InvalidArgument, detail);
}
