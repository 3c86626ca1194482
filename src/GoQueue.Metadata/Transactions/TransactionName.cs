using GoQueue.Core;

namespace GoQueue.Metadata.Transactions;

/// <summary>Validates transactional ids: 1 to 249 printable ASCII characters, case-sensitive, without leading or trailing spaces.</summary>
public static class TransactionName
{
    public const int MaxLength = 249;

    /// <summary>The prefix reserved for the brokers' internal transactions.</summary>
    public const string InternalPrefix = "goqueue.";

    /// <summary>Begins the ids of the transactions in which the broker dead-letters messages.</summary>
    public const string DeadLettersPrefix = InternalPrefix + "dead-letters/";

    public static bool IsInternal(string name) => name.StartsWith(InternalPrefix, StringComparison.Ordinal);

    /// <summary>Returns null if the id is valid, or else the error.</summary>
    public static Error? Validate(string? name)
    {
        string? fault = name switch
        {
            null or "" => "the transactional id is empty; use a name that identifies the producer, such as billing-1",
            { Length: > MaxLength } => $"the transactional id has {name.Length} characters, at most {MaxLength} are allowed",
            _ when name[0] == ' ' || name[^1] == ' ' => "the transactional id begins or ends with a space",
            _ => name.AsSpan().IndexOfAnyExceptInRange(' ', '~') is var at and >= 0
                ? $"character U+{(int)name[at]:X4} at position {at} of the transactional id is not allowed; use printable ASCII characters"
                : null,
        };
        return fault is null ? null : new Error(ErrorCode.InvalidArgument, fault);
    }
}
