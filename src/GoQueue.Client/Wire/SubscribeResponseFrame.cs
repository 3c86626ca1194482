namespace GoQueue.Client.Wire;

/// <summary>
/// The fields of <c>goqueue.v1.SubscribeResponse</c>, with the record batches as a range of the receive buffer: batches 1, next_offset 3,
/// high_watermark 4, log_start_offset 5.
/// </summary>
internal readonly record struct SubscribeResponseFrame(
    int BatchesStart,
    int BatchesLength,
    long NextOffset,
    long HighWatermark,
    long LogStartOffset
)
{
    public static SubscribeResponseFrame Parse(ReadOnlySpan<byte> message)
    {
        SubscribeResponseFrame frame = default;
        ProtoReader reader = new(message);
        while (reader.MoveNext())
        {
            switch (reader.Field)
            {
                case 1:
                    int length = reader.Bytes().Length;
                    frame = frame with { BatchesStart = reader.BytesStart, BatchesLength = length };
                    break;
                case 3:
                    frame = frame with { NextOffset = (long)reader.Number() };
                    break;
                case 4:
                    frame = frame with { HighWatermark = (long)reader.Number() };
                    break;
                case 5:
                    frame = frame with { LogStartOffset = (long)reader.Number() };
                    break;
                default:
                    reader.Skip();
                    break;
            }
        }

        return frame;
    }
}
