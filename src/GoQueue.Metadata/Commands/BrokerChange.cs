namespace GoQueue.Metadata.Commands;

/// <summary>A change to a broker's state. The numbers are part of the stored format.</summary>
public enum BrokerChange : byte
{
    /// <summary>The broker missed its heartbeats. It cannot lead or join an ISR.</summary>
    Fence = 1,

    /// <summary>The broker sends heartbeats and has caught up with the metadata.</summary>
    Unfence = 2,

    /// <summary>An operator wants all replicas moved off the broker.</summary>
    Drain = 3,

    Undrain = 4,

    /// <summary>The broker requested a controlled shutdown. Leaderships move away from it until it registers again.</summary>
    Stop = 5,
}
