using GoQueue.Client.Groups;
using GoQueue.Core;

namespace GoQueue.Client;

/// <summary>How an application settled a message from <see cref="GoQueueModelFactory.GroupMessage"/>.</summary>
public enum MessageOutcome
{
    /// <summary>The message was acknowledged.</summary>
    Acknowledged,

    /// <summary>The message was nacked for redelivery.</summary>
    Nacked,

    /// <summary>The message was rejected for dead-lettering.</summary>
    Rejected,

    /// <summary>The message was released without a failure.</summary>
    Released,

    /// <summary>The message was postponed without a failure.</summary>
    Snoozed,
}

/// <summary>Creates the objects that mocks of the client's interfaces return or throw.</summary>
public static class GoQueueModelFactory
{
    /// <summary>Creates a message as an offset-based consumer returns it.</summary>
    public static ConsumedMessage ConsumedMessage(string topic, ProducerMessage content, long offset = 0) => new(topic, content, offset);

    /// <summary>
    /// Creates a group message that needs no broker. Its first settlement invokes <paramref name="onSettled"/>. The attempt is the last
    /// one if it reaches the content's <see cref="ProducerMessage.MaxAttempts"/>.
    /// </summary>
    public static GroupMessage GroupMessage(
        string topic,
        ProducerMessage content,
        long offset = 0,
        int attempt = 1,
        Action<MessageOutcome>? onSettled = null
    ) => new(topic, content, offset, new DetachedLease(attempt, onSettled));

    /// <summary>Creates an exception as the client throws it.</summary>
    public static GoQueueException Exception(ErrorCode code, string detail) => new(code, detail);
}
