using System.Buffers;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Core.Records;

namespace GoQueue.Broker.Operations;

/// <summary>Asks the leader of a partition which of some message ids it has stored.</summary>
/// <param name="Partitions">The topic's partition count, which the leader must know before it responds.</param>
internal sealed record MessageIdQuery(int Partitions, IReadOnlyList<IdHash> Ids)
{
    private const int IdBytes = 4 + 8;
    private const int ResultBytes = 4 + 8 + 8;

    /// <summary>Empty, or for each id its token if the message is unique, and otherwise 0. Requires format level 4.</summary>
    public IReadOnlyList<long> Tokens { get; init; } = [];

    /// <summary>The indexes of the ids whose messages replace a waiting run. Requires format level 6.</summary>
    public IReadOnlySet<int>? Replacing { get; init; }

    /// <summary>Whether the messages are stored, so that the leader must replace its waiting runs. It returns the remaining ones.</summary>
    public bool EndsRuns { get; init; }

    public PartitionOperation ToOperation()
    {
        ArrayBufferWriter<byte> to = new(8 + (Ids.Count * IdBytes));
        to.WriteInt32(Partitions);
        to.WriteInt32(Ids.Count);
        foreach (IdHash id in Ids)
        {
            to.WriteUInt32(id.High);
            to.WriteInt64(id.Low);
        }

        foreach (long token in Tokens)
        {
            to.WriteInt64(token);
        }

        for (int i = 0; Replacing is not null && i < Ids.Count; i++)
        {
            to.WriteByte(
                (byte)(
                    EndsRuns ? 2
                    : Replacing.Contains(i) ? 1
                    : 0
                )
            );
        }

        return new PartitionOperation(OperationKind.FindMessageIds, to.WrittenMemory) { IsIdempotent = true };
    }

    public static MessageIdQuery? Read(ReadOnlySpan<byte> body)
    {
        FieldReader from = new(body);
        int partitions = from.ReadInt32();
        IdHash[] ids = new IdHash[from.ReadCount(IdBytes, BatchIds.MaxRecords)];
        for (int i = 0; i < ids.Length; i++)
        {
            ids[i] = new IdHash(from.ReadUInt32(), from.ReadInt64());
        }

        long[] tokens = new long[from.IsAtEnd ? 0 : ids.Length];
        for (int i = 0; i < tokens.Length; i++)
        {
            tokens[i] = from.ReadInt64();
        }

        byte[] modes = from.IsAtEnd ? [] : from.ReadRest().ToArray();
        return from.IsAtEnd && !ids.Contains(IdHash.OfNext) && (modes.Length == 0 || modes.Length == tokens.Length)
            ? new MessageIdQuery(partitions, ids)
            {
                Tokens = tokens,
                Replacing = modes.Length == 0 ? null : Enumerable.Range(0, modes.Length).Where(i => modes[i] != 0).ToHashSet(),
                EndsRuns = modes is [2, ..],
            }
            : null;
    }

    /// <param name="found">The stored messages, each with the index of its id in the query.</param>
    public static OperationReply Reply(IReadOnlyList<DeduplicatedMessage> found)
    {
        ArrayBufferWriter<byte> to = new(4 + (found.Count * ResultBytes));
        to.WriteInt32(found.Count);
        foreach (DeduplicatedMessage message in found)
        {
            to.WriteInt32(message.Index);
            to.WriteInt64(message.Offset.Value);
            to.WriteInt64(message.Timestamp.Value);
        }

        return OperationReply.Of(to.WrittenMemory);
    }

    /// <summary>Returns null if the response is malformed.</summary>
    public DeduplicatedMessage[]? ReadReply(ReadOnlySpan<byte> body)
    {
        FieldReader from = new(body);
        DeduplicatedMessage[] found = new DeduplicatedMessage[from.ReadCount(ResultBytes, Ids.Count)];
        for (int i = 0; i < found.Length; i++)
        {
            found[i] = new DeduplicatedMessage(from.ReadInt32(), new Offset(from.ReadNumber()), new UnixMillis(from.ReadInt64()));
        }

        return from.IsAtEnd && found.All(message => message.Index >= 0 && message.Index < Ids.Count) ? found : null;
    }
}
