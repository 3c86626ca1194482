using GoQueue.Core;

namespace GoQueue.Client.Transport;

/// <summary>A server-streaming call. One reader at a time; disposing it ends the call.</summary>
internal interface IResponseStream : IAsyncDisposable
{
    /// <summary>The response headers, and the trailers after the last message.</summary>
    HttpResponseMessage Response { get; }

    /// <summary>Returns the next message, or null at the end. The caller owns the buffer's single reference.</summary>
    /// <param name="admit">Awaited once the message size is known.</param>
    /// <param name="dismiss">Invoked with the same size if the admitted message cannot be read.</param>
    /// <param name="cancellationToken">The token with which the call was opened.</param>
    ValueTask<SharedBuffer?> ReadAsync(
        Func<int, CancellationToken, ValueTask> admit,
        Action<int> dismiss,
        CancellationToken cancellationToken
    );
}
