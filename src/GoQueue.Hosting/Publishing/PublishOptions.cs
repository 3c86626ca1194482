using GoQueue.Client;
using GoQueue.Core.Records;

namespace GoQueue.Hosting;

/// <summary>The optional properties of a published message.</summary>
public sealed record PublishOptions
{
    /// <summary>The key. Messages with the same key go to the same partition.</summary>
    public string? Key { get; init; }

    /// <inheritdoc cref="ProducerMessage.MessageId"/>
    public string? MessageId { get; init; }

    /// <inheritdoc cref="ProducerMessage.IsUnique"/>
    public bool IsUnique { get; init; }

    /// <inheritdoc cref="ProducerMessage.Replace"/>
    public bool Replace { get; init; }

    /// <summary>Delivers the message after this time. Excludes <see cref="DeliverAt"/>.</summary>
    public TimeSpan? Delay { get; init; }

    /// <summary>Delivers the message at this time. Excludes <see cref="Delay"/>.</summary>
    public DateTimeOffset? DeliverAt { get; init; }

    /// <inheritdoc cref="ProducerMessage.Priority"/>
    public PriorityLane Priority { get; init; }

    /// <inheritdoc cref="ProducerMessage.FairnessKey"/>
    public string? FairnessKey { get; init; }

    /// <inheritdoc cref="ProducerMessage.MaxAttempts"/>
    public int? MaxAttempts { get; init; }

    /// <summary>Additional headers. They can override <c>content-type</c> and <c>message-type</c>.</summary>
    public IReadOnlyDictionary<string, string>? Headers { get; init; }
}
