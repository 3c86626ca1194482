namespace GoQueue.Core;

/// <summary>
/// The reason why a request was rejected: an error code and a message with the expected and actual values and the relevant ids.
/// </summary>
public readonly record struct Error(ErrorCode Code, string Detail)
{
    public override string ToString() => $"{ErrorCodes.Name(Code)}: {Detail}";
}
