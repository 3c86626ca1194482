namespace GoQueue.Kafka.Serving;

/// <summary>What one tenant has under way on this node, over all its connections. Any thread.</summary>
public interface IPublishShare
{
    /// <summary>Batches of so many bytes begin.</summary>
    void Enter(int size);

    /// <summary>They have their answer.</summary>
    void Leave(int size);

    /// <summary>Returns when the tenant may send more, which is at once unless others write too.</summary>
    ValueTask WaitAsync(CancellationToken cancellationToken);
}
