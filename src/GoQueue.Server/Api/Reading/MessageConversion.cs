using Google.Protobuf;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Topics;
using GoQueue.Server.Protocols.Grpc;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Reading;

/// <summary>Converts between protobuf messages and single-record batches.</summary>
internal static class MessageConversion
{
    /// <exception cref="global::Grpc.Core.RpcException">A field is invalid, or the message exceeds the topic's size limit.</exception>
    /// <param name="builder">Reset by this method; owns the returned bytes.</param>
    /// <param name="messageId">The validated UTF-8 message ID; empty for none.</param>
    public static ReadOnlySpan<byte> Encode(
        RecordBatchBuilder builder,
        V1.Message message,
        TopicImage topic,
        UnixMillis now,
        ReadOnlySpan<byte> messageId = default
    )
    {
        if ((uint)message.Priority > (uint)PriorityLane.Background || message.TimestampMs < 0)
        {
            throw GrpcErrors.Of(
                ErrorCode.InvalidArgument,
                $"priority {(int)message.Priority} and timestamp {message.TimestampMs}: use 0 to {(int)PriorityLane.Background}, and a time after 1970 or 0"
            );
        }

        builder.Reset(lane: (PriorityLane)message.Priority);
        RecordHeader[] headers =
            message.Headers.Count == 0
                ? FieldHeadersOf(message)
                :
                [
                    .. message.Headers.Select(static header => new RecordHeader(header.Key, header.Value.Memory)),
                    .. FieldHeadersOf(message),
                ];
        if (
            !builder.TryAppend(
                message.TimestampMs == 0 ? now : new UnixMillis(message.TimestampMs),
                message.Key.Span,
                !message.HasKey,
                message.Value.Span,
                !message.HasValue,
                headers,
                topic.Settings.MaxMessageBytes,
                messageId
            )
        )
        {
            throw GrpcErrors.Of(
                ErrorCode.MessageTooLarge,
                $"a message exceeds the limit of {topic.Settings.MaxMessageBytes} bytes of topic {topic.Name}"
            );
        }

        return builder.BuildInPlace();
    }

    /// <summary>Returns the fields that are stored as headers.</summary>
    private static RecordHeader[] FieldHeadersOf(V1.Message message)
    {
        RecordHeader[] owner = message.FairnessKey.Length > 0 ? [RecordHeader.OfText(FairnessKey.HeaderName, message.FairnessKey)] : [];
        return message.MaxAttempts == 0 ? owner : [.. owner, AttemptLimit.ToHeader(message.MaxAttempts)];
    }

    /// <summary>Returns the batch's message, without partition and offset.</summary>
    public static V1.Message ToWire(ReadOnlySpan<byte> batch)
    {
        V1.Message message = new();
        using RecordBatchReader reader = RecordBatchReader.Open(batch, RecordReadLimits.Default, out _);
        foreach (Record record in reader)
        {
            message.TimestampMs = record.Timestamp.Value;
            message.Priority = (V1.PriorityLane)reader.Header.Lane;
            if (!record.KeyIsNull)
            {
                message.Key = ByteString.CopyFrom(record.Key);
            }

            if (!record.ValueIsNull)
            {
                message.Value = ByteString.CopyFrom(record.Value);
            }

            foreach (RecordHeaderView header in record.Headers)
            {
                message.Headers.Add(
                    new V1.Header { Key = System.Text.Encoding.UTF8.GetString(header.Key), Value = ByteString.CopyFrom(header.Value) }
                );
            }
        }

        return message;
    }
}
