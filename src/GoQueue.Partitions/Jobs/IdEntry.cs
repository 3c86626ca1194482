using System.Buffers;
using System.Text;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Core.Records;

namespace GoQueue.Partitions.Jobs;

/// <summary>A message with an id in the history.</summary>
/// <param name="Check">The bits of the id's hash that the key lacks.</param>
public readonly record struct IdEntry(uint Check, Offset Offset, UnixMillis Timestamp)
{
    /// <summary>See <see cref="UniqueJob"/>; 0 for none.</summary>
    public long Token { get; init; }

    /// <summary>When the message's TTL ends, in milliseconds since 1970; 0 for never.</summary>
    public long ExpiresAt { get; init; }

    /// <summary>The <see cref="HashOfGroup"/> of the only group that receives the message; 0 for all groups.</summary>
    public long Target { get; init; }

    /// <summary>The producer of a transactional message.</summary>
    public ProducerId Transaction { get; init; } = ProducerId.None;

    /// <summary>None unless the offset is that of a record that delays the message. Most entries have it in their keys.</summary>
    public UnixMillis DueAt { get; private init; } = UnixMillis.None;

    /// <summary>Whether the publish replaces the earlier runs of its id. False for a due or redriven copy.</summary>
    public bool Replaces { get; init; }

    public bool IsRedriven => !Transaction.IsNone && (Token | Target) != 0;

    public bool IsDelayed => !DueAt.IsNone;

    /// <param name="name">Without a tenant prefix.</param>
    public static long HashOfGroup(string name) => IdHash.Of(Encoding.UTF8.GetBytes(name)).Low | 1;

    public static IdEntry Read(PendingEntry entry) => Read(entry.Value!.Value.Span, JobKeys.TimeOf(entry.Key));

    public bool IsFor(long group) => Target == 0 || Target == group;

    internal static IdEntry Read(ReadOnlySpan<byte> value, UnixMillis dueAt)
    {
        FieldReader from = new(value);
        IdEntry read = new(from.ReadUInt32(), new Offset(from.ReadInt64()), new UnixMillis(from.ReadInt64())) { DueAt = dueAt };
        return from.IsAtEnd
            ? read
            : read with
            {
                Token = from.ReadInt64(),
                ExpiresAt = from.ReadInt64(),
                Target = from.ReadInt64(),
                Transaction = new ProducerId(from.ReadInt64()),
                Replaces = !from.IsAtEnd && from.ReadBoolean(),
                DueAt = from.IsAtEnd || !dueAt.IsNone ? dueAt : new UnixMillis(from.ReadInt64()),
            };
    }

    internal IdEntry DelayedUntil(UnixMillis dueAt) => this with { DueAt = dueAt };

    internal byte[] Encode(ArrayBufferWriter<byte> scratch)
    {
        scratch.ResetWrittenCount();
        scratch.WriteUInt32(Check);
        scratch.WriteInt64(Offset.Value);
        scratch.WriteInt64(Timestamp.Value);
        if ((Token | ExpiresAt | Target) != 0 || !Transaction.IsNone || IsDelayed)
        {
            scratch.WriteInt64(Token);
            scratch.WriteInt64(ExpiresAt);
            scratch.WriteInt64(Target);
            scratch.WriteInt64(Transaction.Value);
        }

        if (Replaces || IsDelayed) // possible only at format level 6
        {
            scratch.WriteBoolean(Replaces);
            scratch.WriteInt64(DueAt.Value);
        }

        return scratch.WrittenSpan.ToArray();
    }
}
