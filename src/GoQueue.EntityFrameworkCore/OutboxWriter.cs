using System.Diagnostics;
using System.Text;
using System.Text.Json;
using GoQueue.Client;
using GoQueue.Core.Records;
using GoQueue.Hosting;

namespace GoQueue.EntityFrameworkCore;

/// <summary>Converts a typed message into an outbox row.</summary>
internal sealed class OutboxWriter(MessageEncoder encoder, GoQueueClientOptions client, IGoQueueProducer producer)
{
    /// <summary>
    /// The table has no column for the time of saving, so the row's headers hold it. The relay does not publish this header.
    /// </summary>
    public const string SavedAtHeader = "outbox-saved-at";

    /// <summary>Returns Unix milliseconds, or null if the row has no readable time.</summary>
    public static long? SavedAtOf(string headers) =>
        long.TryParse(HeaderOf(headers, SavedAtHeader), out long millis) && millis >= 0 ? millis : null;

    /// <summary>Returns null if the row has no readable header with this name.</summary>
    public static string? HeaderOf(string headers, string name)
    {
        try
        {
            return JsonSerializer.Deserialize(headers, OutboxJson.Default.Headers)?.GetValueOrDefault(name);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <param name="qualify">Converts the application's message id into the published one.</param>
    /// <returns>The row, and the token of a unique job. The row stores the token, so that every relay publishes the same run.</returns>
    public (OutboxMessage Row, string? Token) CreateRow(string topic, object message, PublishOptions? options, Func<string, string> qualify)
    {
        if (options is { IsUnique: true, MessageId: null })
        {
            throw new ArgumentException("IsUnique requires a MessageId", nameof(options));
        }

        ProducerMessage encoded = encoder.Encode(message, options);
        string id = encoded.MessageId is { } given ? qualify(given) : NewId(topic, options);
        string? token = encoded.IsUnique || encoded.Replace ? Guid.NewGuid().ToString("N") : null;
        Dictionary<string, string> headers = encoded
            .Headers.ToArray()
            .ToDictionary(static header => header.Key, static header => Encoding.UTF8.GetString(header.Value.Span));
        if (token is not null)
        {
            headers[UniqueJob.HeaderName] = Encoding.UTF8.GetString(UniqueJob.ToHeader(token, id).Value.Span);
            if (encoded.Replace)
            {
                headers[UniqueJob.ReplaceHeaderName] = headers[UniqueJob.HeaderName];
            }
        }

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

        OutboxMessage row = new()
        {
            MessageId = id,
            Topic = topic,
            Key = options?.Key,
            Payload = encoded.Value!.Value.ToArray(),
            Headers = JsonSerializer.Serialize(headers, OutboxJson.Default.Headers),
            Priority = encoded.Priority,
            DeliverAt = (options?.DeliverAt ?? client.Time.GetUtcNow() + options?.Delay)?.ToUnixTimeMilliseconds(),
        };
        return (row, token);
    }

    /// <summary>Avoids the unavailable partitions that the producer knows of. Saving a message never waits for the broker.</summary>
    private string NewId(string topic, PublishOptions? options) =>
        options?.Key is null && producer.NewMessageIdAsync(topic).AsTask() is { IsCompletedSuccessfully: true, Result: { } id }
            ? id
            : Guid.NewGuid().ToString("N");
}
