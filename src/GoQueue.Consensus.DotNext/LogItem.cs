using DotNext.IO;
using DotNext.Net.Cluster.Consensus.Raft;
using GoQueue.Consensus.Core;

namespace GoQueue.Consensus.DotNext;

/// <summary>A log entry or snapshot in DotNext's representation. The command id carries the entry kind.</summary>
internal readonly struct LogItem(long term, RaftEntryKind kind, ReadOnlyMemory<byte> payload, bool isSnapshot = false) : IRaftLogEntry
{
    public static LogItem Of(in RaftEntry entry) => new(entry.Term, entry.Kind, entry.Payload);

    public long Term => term;

    public RaftEntryKind Kind => kind;

    public ReadOnlyMemory<byte> Payload => payload;

    public int? CommandId => isSnapshot ? null : (int)kind;

    public bool IsSnapshot => isSnapshot;

    public bool IsReusable => true;

    public long? Length => payload.Length;

    public bool TryGetMemory(out ReadOnlyMemory<byte> memory)
    {
        memory = payload;
        return true;
    }

    public ValueTask WriteToAsync<TWriter>(TWriter writer, CancellationToken token)
        where TWriter : IAsyncBinaryWriter => writer.WriteAsync(payload, null, token);
}
