namespace GoQueue.Broker.Delayed;

/// <summary>Who publishes, cancels or moves delayed messages.</summary>
/// <param name="Name">Of a user, or an address; empty or null when nobody says.</param>
/// <param name="IsAlwaysRecorded">Also where the topic records no lives of messages. For what people do, one message at a time.</param>
public readonly record struct ChangeAuthor(string? Name, bool IsAlwaysRecorded);
