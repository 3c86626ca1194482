namespace GoQueue.Client;

/// <summary>One partition of a topic.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Partition">The partition number, starting at 0.</param>
public readonly record struct PartitionName(string Topic, int Partition)
{
    /// <summary>Formats the name as in <c>orders/2</c>.</summary>
    public override string ToString() => $"{Topic}/{Partition}";
}
