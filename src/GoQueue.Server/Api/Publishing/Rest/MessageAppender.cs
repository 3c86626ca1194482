using GoQueue.Core;
using GoQueue.Core.Records;

namespace GoQueue.Server.Api.Publishing.Rest;

/// <summary>Puts a parsed message into a batch.</summary>
internal static class MessageAppender
{
    /// <summary>Returns false if the message does not fit into the batch.</summary>
    public static bool TryAppend(
        RecordBatchBuilder builder,
        in ParsedMessage message,
        MessageParser parser,
        ReadOnlySpan<byte> body,
        UnixMillis now,
        int maxBatchBytes
    ) =>
        builder.TryAppend(
            now,
            message.Key is { } key ? key.Of(body, parser.Arena) : default,
            message.Key is null,
            message.Value is { } value ? value.Of(body, parser.Arena) : default,
            message.Value is null,
            parser.Headers,
            maxBatchBytes,
            message.Id is { } id ? id.Of(body, parser.Arena) : default
        );
}
