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
    public OutboxMessage CreateRow(string topic, object message, PublishOptions? options)
    {
        ProducerMessage encoded = encoder.Encode(message, options);
        Dictionary<string, string> headers = encoded
            .Headers.ToArray()
            .ToDictionary(static header => header.Key, static header => Encoding.UTF8.GetString(header.Value.Span));
        if (encoded.FairnessKey is { Length: > 0 } fairnessKey)
        {
            headers[FairnessKey.HeaderName] = fairnessKey;
        }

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
