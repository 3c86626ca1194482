using System.Buffers;
using GoQueue.Consensus.Core;
using GoQueue.Core;
using GoQueue.Core.Fields;

namespace GoQueue.Consensus.DotNext;

/// <summary>
/// A request for the entries after the sender's commit index, from a member that DotNext does not replicate to
/// (docs/internals/protocols/raft-messages.md).
/// </summary>
/// <param name="Commit">The highest index that is committed and flushed on the sender.</param>
/// <param name="Verified">The highest flushed index known to match the log of the leader of <paramref name="Term"/>.</param>
/// <param name="IsCounted">False if the sender has lost its right to vote.</param>
/// <param name="SnapshotIndex">The index of the snapshot that the sender is downloading; 0 if none.</param>
/// <param name="SnapshotHeld">The number of snapshot bytes received so far.</param>
internal readonly record struct FollowLogRequest(
    long Commit,
    long Verified,
    long Term,
    bool IsCounted,
    long SnapshotIndex = 0,
    long SnapshotHeld = 0
)
{
    private const byte Version = 1;

    public SharedBuffer Write()
    {
        ArrayBufferWriter<byte> to = new();
        to.WriteByte(Version);
        to.WriteInt64(Commit);
        to.WriteInt64(Verified);
        to.WriteInt64(Term);
        to.WriteBoolean(IsCounted);
        to.WriteInt64(SnapshotIndex);
        to.WriteInt64(SnapshotHeld);
        return SharedBuffer.CopyOf(to.WrittenSpan);
    }

    /// <summary>Parses a request. Returns null if it is malformed.</summary>
    public static FollowLogRequest? Read(ReadOnlySpan<byte> bytes)
    {
        FieldReader from = new(bytes);
        bool isKnown = from.ReadByte() == Version;
        FollowLogRequest read = new(
            from.ReadNumber(),
            from.ReadNumber(),
            from.ReadInt64(),
            from.ReadBoolean(),
            from.ReadNumber(),
            from.ReadNumber()
        );
        return isKnown && from.IsAtEnd ? read : null;
    }
}

/// <summary>
/// The response to a follow request: the entries after the requested index, or a snapshot chunk if they have been compacted.
/// </summary>
/// <param name="Leader">The leader known to the responder; null if unknown.</param>
internal sealed record FollowLogResponse(
    long Term,
    MemberId? Leader,
    long Commit,
    long Start,
    IReadOnlyList<LogItem> Entries,
    SnapshotPiece Snapshot
)
{
    private const byte Version = 1;
    private const int MaxEntries = 1 << 20;
    private const int MaxEntryBytes = 16 << 20;
    private const int SmallestEntry = 8 + 1 + 4;

    public SharedBuffer Write()
    {
        ArrayBufferWriter<byte> to = new();
        to.WriteByte(Version);
        to.WriteInt64(Term);
        to.WriteBoolean(Leader is not null);
        if (Leader is { } leader)
        {
            to.WriteName(leader.Node.Value);
            to.WriteGuid(leader.Incarnation);
        }

        to.WriteInt64(Commit);
        to.WriteInt64(Start);
        to.WriteInt32(Entries.Count);
        foreach (LogItem entry in Entries)
        {
            to.WriteInt64(entry.Term);
            to.WriteByte((byte)entry.Kind);
            to.WriteBlob(entry.Payload.Span);
        }

        to.WriteInt64(Snapshot.Index);
        to.WriteInt64(Snapshot.TotalBytes);
        to.WriteInt64(Snapshot.Position);
        to.WriteBlob(Snapshot.Data.Span);
        return SharedBuffer.CopyOf(to.WrittenSpan);
    }

    /// <summary>Parses a response. Returns null if it is malformed.</summary>
    public static FollowLogResponse? Read(ReadOnlySpan<byte> bytes)
    {
        FieldReader from = new(bytes);
        bool isKnown = from.ReadByte() == Version;
        long term = from.ReadNumber();
        MemberId? leader = from.ReadBoolean()
            ? new MemberId(new NodeId(from.ReadName(MemberRules.MaxNodeIdLength)), from.ReadGuid())
            : null;
        long commit = from.ReadNumber();
        long start = from.ReadNumber();
        int count = from.ReadCount(SmallestEntry, MaxEntries);
        List<LogItem> entries = new(count);
        for (int i = 0; i < count; i++)
        {
            long entryTerm = from.ReadNumber();
            RaftEntryKind kind = (RaftEntryKind)from.ReadByte();
            if (kind is < RaftEntryKind.NoOp or > RaftEntryKind.Configuration)
            {
                return null;
            }

            entries.Add(new LogItem(entryTerm, kind, from.ReadBlob(MaxEntryBytes).ToArray()));
        }

        SnapshotPiece snapshot = new(from.ReadNumber(), from.ReadNumber(), from.ReadNumber(), from.ReadBlob(int.MaxValue).ToArray());
        return isKnown && from.IsAtEnd ? new FollowLogResponse(term, leader, commit, start, entries, snapshot) : null;
    }
}
