namespace GoQueue.Kafka.Serving;

/// <summary>Tracks a tenant's in-flight publishes across all its connections to this node. Thread-safe.</summary>
public interface IPublishShare
{
    /// <summary>Adds bytes to the in-flight total.</summary>
    void Enter(int size);

    /// <summary>Removes the bytes of completed publishes from the in-flight total.</summary>
    void Leave(int size);

    /// <summary>Waits until the tenant may send more. Completes immediately unless other tenants are also publishing.</summary>
    ValueTask WaitAsync(CancellationToken cancellationToken);
}
