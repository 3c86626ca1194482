using System.Buffers;
using GoQueue.Consensus.Encoding;
using GoQueue.Core;
using GoQueue.Core.Fields;

namespace GoQueue.Consensus.Formation;

/// <summary>
/// A node's formation state. It is the protocol's only message, used as both request and response. A coordinator's view with its own
/// accepted genesis is a proposal. A member's view with that genesis is an acceptance. Any view with a decided genesis announces the
/// decision.
/// </summary>
/// <param name="Host">The advertised host; empty if other nodes should use the address that they know.</param>
/// <param name="Record">Null until the node accepts a proposal.</param>
public sealed record FormationView(NodeId Node, Guid Incarnation, string Host, int Port, long OwnAttempts, FormationRecord? Record)
{
    private const byte Version = 1;

    /// <summary>Layout: docs/internals/protocols/formation.md.</summary>
    public SharedBuffer Encode()
    {
        ArrayBufferWriter<byte> to = new();
        to.WriteByte(Version);
        to.WriteName(Node.Value);
        to.WriteGuid(Incarnation);
        to.WriteName(Host);
        to.WriteInt32(Port);
        to.WriteInt64(OwnAttempts);
        to.WriteBoolean(Record is not null);
        Record?.Write(to);
        return SharedBuffer.CopyOf(to.WrittenSpan);
    }

    /// <summary>Parses a view. Invalid input yields <c>MalformedRequest</c>.</summary>
    public static Result<FormationView> Decode(ReadOnlySpan<byte> bytes)
    {
        FieldReader from = new(bytes);
        byte version = from.ReadByte();
        if (!from.IsBroken && version != Version)
        {
            return new Error(ErrorCode.MalformedRequest, $"a formation view has version {version}; this server supports {Version}");
        }

        NodeId node = new(from.ReadName(MemberRules.MaxNodeIdLength));
        Guid incarnation = from.ReadGuid();
        string host = from.ReadName(MemberRules.MaxHostLength);
        int port = from.ReadInt32();
        long ownAttempts = from.ReadNumber();
        FormationRecord? record = from.ReadBoolean() ? FormationRecord.Read(ref from) : null;
        return from.IsAtEnd && node.Value.Length > 0
            ? new FormationView(node, incarnation, host, port, ownAttempts, record)
            : new Error(ErrorCode.MalformedRequest, "a formation view is corrupt");
    }
}
