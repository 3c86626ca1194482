namespace GoQueue.PeerLoad;

/// <summary>A connection to a broker of others that confirms what it has stored.</summary>
internal interface IPeer : IAsyncDisposable
{
    /// <summary>Messages confirmed so far.</summary>
    long Confirmed { get; }

    /// <summary>Sends one and does not wait for its confirmation.</summary>
    ValueTask SendAsync(ReadOnlyMemory<byte> message);
}
