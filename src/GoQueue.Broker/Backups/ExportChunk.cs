using System.Buffers;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Fields;

namespace GoQueue.Broker.Backups;

/// <summary>A part of an exported partition. The counts of all chunks add up to those of the partition.</summary>
/// <param name="Data">Whole frames.</param>
/// <param name="Next">The token for the next chunk; empty after the last.</param>
public sealed record ExportChunk(ReadOnlyMemory<byte> Data, ReadOnlyMemory<byte> Next)
{
    /// <summary>A chunk ends with the frame that reaches this size.</summary>
    internal const int TargetBytes = 2 << 20;

    /// <summary>The groups whose cursors are in this chunk.</summary>
    public IReadOnlyList<string> Groups { get; init; } = [];

    public long Messages { get; init; }

    public long DelayedMessages { get; init; }

    public int Schedules { get; init; }

    internal static OperationReply ToReply(Result<ExportChunk> result)
    {
        if (!result.TryGet(out ExportChunk? chunk, out Error error))
        {
            return OperationReply.Refused(error);
        }

        ArrayBufferWriter<byte> to = new();
        to.WriteInt32(chunk.Groups.Count);
        foreach (string group in chunk.Groups)
        {
            to.WriteName(group);
        }

        to.WriteInt64(chunk.Messages);
        to.WriteInt64(chunk.DelayedMessages);
        to.WriteInt32(chunk.Schedules);
        to.WriteBlob(chunk.Next.Span);
        to.WriteBlob(chunk.Data.Span);
        return OperationReply.Of(to.WrittenMemory);
    }

    internal static Result<ExportChunk> Read(ReadOnlySpan<byte> body)
    {
        FieldReader from = new(body);
        string[] groups = new string[from.ReadCount(sizeof(short), int.MaxValue)];
        for (int i = 0; i < groups.Length; i++)
        {
            groups[i] = from.ReadName(short.MaxValue);
        }

        (long messages, long delayed, int schedules) = (from.ReadNumber(), from.ReadNumber(), from.ReadInt32());
        (byte[] next, byte[] data) = (from.ReadBlob(int.MaxValue).ToArray(), from.ReadBlob(int.MaxValue).ToArray());
        return from.IsAtEnd
            ? new ExportChunk(data, next)
            {
                Groups = groups,
                Messages = messages,
                DelayedMessages = delayed,
                Schedules = schedules,
            }
            : new Error(ErrorCode.MalformedRequest, "the leader's response to an export is malformed");
    }
}
