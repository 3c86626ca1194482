using System.Text;
using System.Text.Json;
using GoQueue.Client;

namespace GoQueue.Hosting;

/// <summary>One delivery of a message. In a unit test, create the delivery with <see cref="GoQueueModelFactory"/>.</summary>
public sealed class MessageContext(GroupMessage delivery, IServiceProvider services)
{
    /// <summary>The raw message, with its topic, partition, offset and headers.</summary>
    public GroupMessage Delivery => delivery;

    /// <summary>The dependency injection scope of this delivery.</summary>
    public IServiceProvider Services => services;

    /// <summary>The consumer group that received the message.</summary>
    public string Group { get; init; } = "";

    /// <summary>The message key, or null.</summary>
    public string? Key => delivery.KeyText;

    /// <inheritdoc cref="ConsumedMessage.MessageId"/>
    public string? MessageId => delivery.MessageId;

    /// <inheritdoc cref="GroupMessage.Attempt"/>
    public int Attempt => delivery.Attempt;

    /// <inheritdoc cref="GroupMessage.IsLastAttempt"/>
    public bool IsLastAttempt => delivery.IsLastAttempt;

    /// <summary>Restarts the delivery's timeout with the given duration.</summary>
    internal Action<TimeSpan> SetTimeout { get; init; } = static _ => { };

    internal JsonSerializerOptions? Json { get; init; }

    internal string? DeadLetterReason { get; private set; }

    /// <summary>Returns the last value of a header as UTF-8 text, or null.</summary>
    public string? GetHeader(string name) =>
        delivery.Headers.LastOrDefault(header => header.Key == name) is { Key: not null, ValueIsNull: false } found
            ? Encoding.UTF8.GetString(found.Value.Span)
            : null;

    /// <summary>Fails this attempt and requests redelivery after a delay of at most 7 days.</summary>
    public void RetryAfter(TimeSpan delay, string? reason = null) => delivery.Nack(delay, reason);

    /// <summary>Postpones the message by at most 7 days without using an attempt, for example after an HTTP 429 response.</summary>
    public void Snooze(TimeSpan delay, string? reason = null) => delivery.Snooze(delay, reason);

    /// <inheritdoc cref="GroupMessage.ReportProgress"/>
    public void ReportProgress(string progress) => delivery.ReportProgress(progress);

    /// <inheritdoc cref="GroupMessage.SetResult"/>
    public void SetResult<T>(T value) => delivery.SetResult(value, Json);

    /// <summary>Dead-letters the message without further attempts, unless it is already settled.</summary>
    public void DeadLetter(string reason)
    {
        if (!delivery.IsSettled)
        {
            DeadLetterReason = reason;
            delivery.Reject(reason);
        }
    }
}
