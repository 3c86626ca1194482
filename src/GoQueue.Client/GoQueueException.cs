using GoQueue.Client.Consuming;
using GoQueue.Client.Transport;
using GoQueue.Core;

namespace GoQueue.Client;

/// <summary>A request was rejected or could not be completed. The message describes the cause and the recommended action.</summary>
public sealed class GoQueueException : Exception
{
    internal GoQueueException(ErrorCode code, string detail, Exception? cause = null)
        : base($"{ErrorCodes.Name(code)}: {detail.TrimEnd('.', ' ')}. {Errors.Advice.For(code)}", cause)
    {
        Code = code;
        Detail = detail;
    }

    /// <summary>The error code. Its numbers and names are stable.</summary>
    public ErrorCode Code { get; }

    /// <summary>Whether the same request may succeed if it is retried unchanged.</summary>
    public bool IsRetriable => ErrorCodes.IsRetriable(Code);

    /// <summary>The details of the error: the expected and actual values and the relevant ids.</summary>
    public string Detail { get; }

    /// <summary>The recommended action, in one sentence.</summary>
    public string Advice => Errors.Advice.For(Code);

    /// <summary>
    /// For a consumer's <see cref="ErrorCode.LogTruncated"/> error: the truncated range and the offset at which to resume.
    /// </summary>
    public LogTruncation? Truncation { get; init; }

    /// <summary>
    /// For <see cref="ErrorCode.NotLeader"/> and <see cref="ErrorCode.FencedLeaderEpoch"/>: the current leader, if the node knows it.
    /// </summary>
    internal LeaderHint? Leader { get; init; }

    /// <summary>For <see cref="ErrorCode.LogTruncated"/>: the diverging epoch and its end offset.</summary>
    internal Divergence? Divergence { get; init; }

    /// <summary>
    /// Copies the exception for another waiter. An instance is thrown only once, because throwing overwrites its stack trace.
    /// </summary>
    internal GoQueueException Copy() => new(Code, Detail, InnerException) { Truncation = Truncation };
}
