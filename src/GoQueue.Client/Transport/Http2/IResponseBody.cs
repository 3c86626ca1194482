namespace GoQueue.Client.Transport.Http2;

/// <summary>The destination of a response body. Only the connection's receive loop calls it, so it must not block.</summary>
internal interface IResponseBody
{
    /// <summary>
    /// Returns a buffer that is writable until <see cref="Advance"/> or <see cref="End"/>; empty if the response was abandoned.
    /// </summary>
    Memory<byte> GetMemory();

    /// <summary>Commits the bytes that were written to the buffer.</summary>
    void Advance(int count);

    /// <summary>Signals the end of the body.</summary>
    /// <param name="failure">Null when the server ended the response; how the call went is in its trailers.</param>
    void End(Exception? failure);
}
