using System.Buffers;
using GoQueue.Core;
using GoQueue.Core.Fields;

namespace GoQueue.Partitions.Cursors;

/// <summary>What an SQS queue remembers about the receives of a message. Storing or sending it requires format level 4.</summary>
/// <param name="First">The time of the first receive; None if unknown.</param>
/// <param name="Last">The time of the latest receive.</param>
/// <param name="AttemptId">The hash of the ReceiveRequestAttemptId of that receive; 0 for none.</param>
/// <param name="IsRepeated">Whether a retry has received the same lease, so that no abandoned request may release it.</param>
public sealed record ReceiveStamp(UnixMillis First, UnixMillis Last = default, long AttemptId = 0, bool IsRepeated = false)
{
    public static ReceiveStamp Read(ref FieldReader from) =>
        new(new UnixMillis(from.ReadInt64()), new UnixMillis(from.ReadInt64()), from.ReadInt64(), from.ReadBoolean());

    public void Write(IBufferWriter<byte> to)
    {
        to.WriteInt64(First.Value);
        to.WriteInt64(Last.Value);
        to.WriteInt64(AttemptId);
        to.WriteBoolean(IsRepeated);
    }
}
