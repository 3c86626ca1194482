namespace GoQueue.History.Events;

/// <summary><c>purge</c>: discards the stored and delayed messages of a topic.</summary>
public sealed record PurgeValue : OperationValue
{
    public required string Topic { get; init; }

    /// <summary>The only group that is affected; null for all groups.</summary>
    public string? Group { get; init; }

    public override string ToString() => Group is null ? Topic : $"{Topic}/{Group}";
}
