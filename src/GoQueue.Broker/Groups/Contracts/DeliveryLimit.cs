namespace GoQueue.Broker.Groups;

/// <summary>The limit that holds a group's messages back. The values are part of the peer protocol.</summary>
public enum DeliveryLimit
{
    None = 0,
    Rate = 1,
    Concurrency = 2,
    KeyRate = 3,
    KeyConcurrency = 4,

    /// <summary>The leader has stopped scanning, because too many keys or messages are throttled.</summary>
    KeyBacklog = 5,

    /// <summary>The leader cannot get permits from the group's coordinator.</summary>
    Coordinator = 6,

    /// <summary>The leader has stopped scanning, because the unsettled messages use their share of its memory.</summary>
    Memory = 7,
}

public static class DeliveryLimitNames
{
    /// <summary>Returns the name that the API and the metrics use; null for None.</summary>
    public static string? ToName(this DeliveryLimit limit) =>
        limit switch
        {
            DeliveryLimit.Rate => "rate",
            DeliveryLimit.Concurrency => "concurrency",
            DeliveryLimit.KeyRate => "keyRate",
            DeliveryLimit.KeyConcurrency => "keyConcurrency",
            DeliveryLimit.KeyBacklog => "keyBacklog",
            DeliveryLimit.Coordinator => "coordinator",
            DeliveryLimit.Memory => "memory",
            _ => null,
        };
}
