using System.Diagnostics;
using System.Text;
using System.Text.Json;
using GoQueue.Client;
using GoQueue.Core.Records;
using GoQueue.Hosting;

namespace GoQueue.EntityFrameworkCore;

/// <summary>Converts a typed message into an outbox row.</summary>
internal sealed class OutboxWriter(MessageEncoder encoder, GoQueueClientOptions client)
{
    /// <summary>
    /// The table has no column for the time of saving, so the row's headers hold it. The relay does not publish this header.
    /// </summary>
    public const string SavedAtHeader = "outbox-saved-at";

    /// <summary>Returns Unix milliseconds, or null if the row has no readable time.</summary>
    public static long? SavedAtOf(string headers)
    {
        try
        {
            string? text = JsonSerializer.Deserialize(headers, OutboxJson.Default.Headers)?.GetValueOrDefault(SavedAtHeader);
            return long.TryParse(text, out long millis) && millis >= 0 ? millis : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    public OutboxMessage CreateRow(string topic, object message, PublishOptions? options)
    {
        if (options?.IsUnique == true)
        {
            // After a crash, the relay recognizes a published row by its message id, which the runs of a unique job share.
            throw new ArgumentException(
                "The outbox does not support IsUnique; publish unique jobs with IMessagePublisher",
                nameof(options)
            );
        }

        ProducerMessage encoded = encoder.Encode(message, options);
        Dictionary<string, string> headers = encoded
            .Headers.ToArray()
            .ToDictionary(static header => header.Key, static header => Encoding.UTF8.GetString(header.Value.Span));
        if (encoded.FairnessKey is { Length: > 0 } fairnessKey)
        {
            headers[FairnessKey.HeaderName] = fairnessKey;
        }

        if (encoded.MaxAttempts is { } maxAttempts)
        {
            headers[AttemptLimit.HeaderName] = $"{maxAttempts}";
        }

        headers[SavedAtHeader] = $"{DateTimeOffset.UtcNow.ToUnixTimeMilliseconds()}";

        // The consumer's span links to the request that saved the message, not to the relay.
        if (Activity.Current is { IdFormat: ActivityIdFormat.W3C } span)
        {
            DistributedContextPropagator.Current.Inject(span, null, (_, name, value) => headers.TryAdd(name, value));
        }

        return new OutboxMessage
        {
            MessageId = encoded.MessageId ?? Guid.NewGuid().ToString("N"),
            Topic = topic,
            Key = options?.Key,
            Payload = encoded.Value!.Value.ToArray(),
            Headers = JsonSerializer.Serialize(headers, OutboxJson.Default.Headers),
            Priority = encoded.Priority,
            DeliverAt = (options?.DeliverAt ?? client.Time.GetUtcNow() + options?.Delay)?.ToUnixTimeMilliseconds(),
        };
    }
}
