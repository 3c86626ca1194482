namespace GoQueue.Client.Transport;

/// <summary>A bidirectional streaming call that can run only once.</summary>
internal interface IDuplexCall
{
    /// <summary>Whether the call has opened and accepts writes until it ends. Opening invokes the wake callback.</summary>
    bool IsOpen { get; }

    /// <summary>Opens the call and processes responses until it ends.</summary>
    /// <returns>The response, with how the call ended.</returns>
    Task<HttpResponseMessage> RunAsync(CancellationToken cancellationToken);

    /// <summary>Sends bytes, which must not be modified until the write completes. One caller at a time.</summary>
    ValueTask WriteAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellationToken);

    /// <summary>Ends the request. Never throws.</summary>
    Task FinishAsync();
}
