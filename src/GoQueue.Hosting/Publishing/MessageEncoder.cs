using System.Text;
using GoQueue.Client;
using GoQueue.Core.Records;

namespace GoQueue.Hosting;

/// <summary>Encodes typed messages as <see cref="IMessagePublisher"/> does, for use with transactions and other client APIs.</summary>
public sealed class MessageEncoder(IMessageSerializer serializer)
{
    private const int MaxMessageIdBytes = 255;

    private static readonly PublishOptions Defaults = new();

    /// <summary>Serializes a message and adds its type headers; a byte array is used unchanged. The caller applies any delay.</summary>
    /// <exception cref="ArgumentException">The options are invalid.</exception>
    public ProducerMessage Encode(object message, PublishOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(message);
        options ??= Defaults;
        if (options is { Delay.Ticks: < 0 } or { Delay: not null, DeliverAt: not null })
        {
            throw new ArgumentException("Delay must not be negative, and cannot be combined with DeliverAt", nameof(options));
        }

        if (options.MessageId is { } id && Encoding.UTF8.GetByteCount(id) is 0 or > MaxMessageIdBytes)
        {
            throw new ArgumentException($"MessageId must have 1 to {MaxMessageIdBytes} bytes", nameof(options));
        }

        if (options is { Replace: true, MessageId: null })
        {
            throw new ArgumentException("Replace requires a MessageId", nameof(options));
        }

        Dictionary<string, string> headers = options.Headers?.ToDictionary() ?? [];
        if (message is not byte[] payload)
        {
            payload = serializer.Serialize(message);
            headers.TryAdd("content-type", serializer.ContentType);
            if (!message.GetType().Name.StartsWith('<')) // An anonymous type has no usable name.
            {
                headers.TryAdd(MessageTypeAttribute.HeaderName, MessageTypeAttribute.NameOf(message.GetType()));
            }
        }

        return ProducerMessage.OfBytes(options.Key is null ? null : Encoding.UTF8.GetBytes(options.Key), payload) with
        {
            Headers = headers.Select(static header => RecordHeader.OfText(header.Key, header.Value)).ToArray(),
            MessageId = options.MessageId,
            IsUnique = options.IsUnique,
            Replace = options.Replace,
            Priority = options.Priority,
            FairnessKey = options.FairnessKey,
            MaxAttempts = options.MaxAttempts,
        };
    }
}
