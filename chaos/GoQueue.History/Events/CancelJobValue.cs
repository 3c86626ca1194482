namespace GoQueue.History.Events;

/// <summary><c>cancel-job</c>: cancels one message for one group, whatever its state. It succeeds only if the message is cancelled.</summary>
public sealed record CancelJobValue : OperationValue
{
    public required string Topic { get; init; }

    public required string Group { get; init; }

    public required MessageId Message { get; init; }

    public override string ToString() => $"{Topic}/{Group} {Message}";
}
