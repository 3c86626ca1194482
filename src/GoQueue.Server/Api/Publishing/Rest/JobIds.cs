using System.Text;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Topics;
using GoQueue.Server.Protocols.Rest.Json;

namespace GoQueue.Server.Api.Publishing.Rest;

/// <summary>Gives a published message its id and, for a unique job, its token.</summary>
internal static class JobIds
{
    /// <summary>Returns the id for the response; null unless the topic has a job history.</summary>
    /// <param name="key">The idempotency key. A unique job uses it as its token.</param>
    /// <param name="index">The message's index in a batch request; null for a single publish.</param>
    /// <param name="hasProducer">A producer's retry must be identical, so its messages get no random id.</param>
    /// <exception cref="RequestRejectedException">The id is missing or contradicts the key.</exception>
    public static string? Apply(
        TopicImage topic,
        PartitionChooser chooser,
        string? key,
        int? index,
        bool hasProducer,
        ref ParsedMessage message,
        ReadOnlySpan<byte> body,
        MessageParser parser
    )
    {
        bool hasHistory = topic.Settings.JobHistoryMillis > 0;
        if (message.IsUnique && (!hasHistory || message.Id is null))
        {
            throw new RequestRejectedException(
                ErrorCode.InvalidArgument,
                "a unique job needs a messageId, and a topic with the setting jobHistoryMs"
            );
        }

        if (!message.IsUnique && key is not null)
        {
            IdempotencyKey.Apply(key, index, ref message, body, parser.Arena);
        }
        else if (hasHistory && message.Id is null && !hasProducer)
        {
            IdempotencyKey.Apply(chooser.NewMessageId(topic), null, ref message, body, parser.Arena);
        }

        string? id = hasHistory && message.Id is { } own ? Encoding.UTF8.GetString(own.Of(body, parser.Arena)) : null;
        if (message.IsUnique)
        {
            // One batch can replace an id several times, so each of its messages needs its own token.
            string token =
                key is null ? Guid.NewGuid().ToString("N")
                : message.Replaces && index is { } i ? FormattableString.Invariant($"{key}/{i}")
                : key;
            RecordHeader unique = UniqueJob.ToHeader(token, id!);
            parser.Add(unique);
            if (message.Replaces)
            {
                parser.Add(UniqueJob.ToReplaceHeader(unique));
            }
        }

        return id;
    }
}
