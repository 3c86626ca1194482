using System.Buffers;
using GoQueue.Consensus.Core;
using GoQueue.Consensus.Encoding;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Core.Peers;
using GoQueue.Metadata;
using GoQueue.Metadata.Commands;

namespace GoQueue.Consensus.State;

/// <summary>
/// The replicated state machine: the metadata and the sessions that deduplicate proposals. The same entries produce the same state on every
/// member. Sessions are part of that state because a member that lost them would apply a retried proposal twice.
/// </summary>
internal sealed class ReplicatedState
{
    /// <summary>
    /// The maximum number of sessions, one per proposing incarnation. Beyond it, the session with the oldest last entry is evicted.
    /// </summary>
    private const int MaxSessions = 1000;

    private const int SmallestSession = 16 + 8 + 8 + 8 + 4;

    private readonly SortedDictionary<Guid, ClientSession> sessions = [];
    private MetadataState metadata = new();

    public MetadataImage Image => metadata.Image;

    /// <summary>The index of the last applied entry.</summary>
    public long AppliedIndex { get; private set; }

    /// <summary>The latest gaps among the applied entries, oldest first. The list is immutable.</summary>
    public IReadOnlyList<TermGap> Gaps { get; private set; } = [];

    /// <summary>Returns the state after a whole log, including the entries that are not known to be committed.</summary>
    /// <exception cref="MetadataLogUnusableException">An entry cannot be decoded.</exception>
    public static ReplicatedState Replay(RaftStart log)
    {
        ReplicatedState state = log.Snapshot is { } snapshot ? ReadSnapshot(snapshot.State.Span, snapshot.Index).Value : new();
        long previousTerm = log.BaseTerm;
        foreach (RaftEntry entry in log.Entries)
        {
            if (entry.Kind == RaftEntryKind.Command)
            {
                state.Apply(entry);
            }
            else
            {
                state.Skip(entry, previousTerm);
            }

            previousTerm = entry.Term;
        }

        return state;
    }

    /// <summary>Returns the highest boot counter seen for the proposer; 0 if none.</summary>
    public long LastBootOf(Guid client) => sessions.TryGetValue(client, out ClientSession? session) ? session.Boot : 0;

    /// <summary>Returns true if the proposal has already been applied.</summary>
    public bool IsApplied(Guid client, long boot, long sequence) =>
        sessions.TryGetValue(client, out ClientSession? session)
        && (session.Boot > boot || (session.Boot == boot && session.Contains(sequence)));

    /// <summary>
    /// Applies an entry without a command. A gap in the terms marks the first entry of an unconfirmed quorum (<see cref="RestartGate"/>).
    /// That entry skips the ids that lost entries may have issued, before any command can issue them again.
    /// </summary>
    public void Skip(in RaftEntry entry, long previousTerm)
    {
        Advance(entry.Index);
        if (previousTerm > 0 && entry.Term - previousTerm >= TermGap.Size && Image.Level >= FeatureLevel.IdGaps)
        {
            metadata.SkipIds(entry.Index - 1);
            Gaps = [.. Gaps.TakeLast(TermGap.MaxCount - 1), new TermGap(entry.Index, entry.Term, previousTerm)];
        }
    }

    /// <summary>Decodes and applies a command. Returns null and changes nothing if it is a duplicate.</summary>
    /// <exception cref="MetadataLogUnusableException">The entry cannot be decoded.</exception>
    public MetadataOutcome? Apply(in RaftEntry entry) =>
        CommandEnvelope.Read(entry.Payload.Span).TryGet(out (CommandEnvelope Envelope, MetadataCommand Command) read, out Error error)
            ? Apply(read.Envelope, read.Command, entry.Index)
            : throw new MetadataLogUnusableException($"entry {entry.Index} of the metadata log cannot be applied: {error.Detail}");

    /// <summary>Applies a command. Returns null and changes nothing if it is a duplicate.</summary>
    public MetadataOutcome? Apply(in CommandEnvelope envelope, MetadataCommand command, long index)
    {
        Advance(index);
        if (!sessions.TryGetValue(envelope.Client, out ClientSession? session) || session.Boot < envelope.Boot)
        {
            session = new ClientSession(envelope.Boot, 0, []) { LastIndex = index };
            sessions[envelope.Client] = session;
            ForgetOldest();
        }

        if (session.Boot > envelope.Boot || !session.TryAdd(envelope.Sequence, envelope.Floor))
        {
            return null;
        }

        session.LastIndex = index;
        return metadata.Apply(command, index - 1);
    }

    /// <summary>Serializes the sessions and the gaps, the small part of a snapshot that is not in the image.</summary>
    public byte[] WriteSessions()
    {
        ArrayBufferWriter<byte> to = new();
        to.WriteInt32(sessions.Count);
        foreach ((Guid client, ClientSession session) in sessions)
        {
            to.WriteGuid(client);
            to.WriteInt64(session.Boot);
            to.WriteInt64(session.Floor);
            to.WriteInt64(session.LastIndex);
            to.WriteInt32(session.Applied.Count);
            foreach (long sequence in session.Applied)
            {
                to.WriteInt64(sequence);
            }
        }

        TermGap.Write(Gaps, to);
        return to.WrittenSpan.ToArray();
    }

    /// <summary>Serializes the state for a snapshot. Safe to run concurrently with the loop, because both inputs are immutable.</summary>
    public static byte[] WriteSnapshot(ReadOnlySpan<byte> sessions, MetadataImage image)
    {
        ArrayBufferWriter<byte> to = new();
        to.WriteBlob(sessions);
        MetadataState.WriteImage(image, to);
        return to.WrittenSpan.ToArray();
    }

    /// <summary>
    /// Restores the state from a snapshot. Errors: <c>CorruptLog</c> for corruption, <c>UnsupportedBatchVersion</c> for a newer format.
    /// </summary>
    public static Result<ReplicatedState> ReadSnapshot(ReadOnlySpan<byte> bytes, long index)
    {
        FieldReader from = new(bytes);
        ReadOnlySpan<byte> sessionBytes = from.ReadBlob(int.MaxValue);
        ReadOnlySpan<byte> image = from.ReadRest();
        if (from.IsBroken)
        {
            return Corrupt();
        }

        if (!MetadataState.ReadSnapshot(image).TryGet(out MetadataState? metadata, out Error error))
        {
            return error;
        }

        ReplicatedState state = new() { metadata = metadata, AppliedIndex = index };
        return metadata.Image.Version <= index && state.TryReadSessions(sessionBytes) ? state : Corrupt();
    }

    private bool TryReadSessions(ReadOnlySpan<byte> bytes)
    {
        FieldReader from = new(bytes);
        int count = from.ReadCount(SmallestSession, MaxSessions + 1);
        for (int i = 0; i < count; i++)
        {
            Guid client = from.ReadGuid();
            long boot = from.ReadNumber();
            long floor = from.ReadNumber();
            long lastIndex = from.ReadNumber();
            int open = from.ReadCount(sizeof(long), ClientSession.MaxOpen + 1);
            long[] applied = new long[open];
            for (int at = 0; at < open; at++)
            {
                applied[at] = from.ReadNumber();
            }

            if (!sessions.TryAdd(client, new ClientSession(boot, floor, applied) { LastIndex = lastIndex }))
            {
                return false;
            }
        }

        Gaps = TermGap.Read(ref from);
        return from.IsAtEnd;
    }

    private void Advance(long index)
    {
        Invariant.Check(index == AppliedIndex + 1, "entries are applied in order and without a gap", AppliedIndex + 1, index);
        AppliedIndex = index;
    }

    private void ForgetOldest()
    {
        if (sessions.Count > MaxSessions)
        {
            sessions.Remove(sessions.MinBy(entry => entry.Value.LastIndex).Key);
        }
    }

    private static Error Corrupt() =>
        new(ErrorCode.CorruptLog, "the snapshot of the metadata log cannot be used: its table of proposals is corrupt");
}
