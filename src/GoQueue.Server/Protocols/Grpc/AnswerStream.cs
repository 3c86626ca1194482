using Grpc.Core;
using Trailers = Grpc.Core.Metadata;

namespace GoQueue.Server.Protocols.Grpc;

/// <summary>The answers of one streaming call: any number is written into the response without waiting, then all leave in one flush.</summary>
/// <remarks>One writer at a time.</remarks>
internal sealed class AnswerStream<T>(IServerStreamWriter<T> stream, ServerCallContext call, WriteTimeout timeout)
    where T : class
{
    private static readonly WriteOptions Buffered = new(WriteFlags.BufferHint);

    private Task lastWrite = Task.CompletedTask;

    /// <summary>Bytes written and not sent.</summary>
    public long UnsentBytes => call.GetHttpContext().Response.BodyWriter.UnflushedBytes;

    /// <summary>Sends the response headers, which every stream does first so that the client knows it is being served.</summary>
    public Task StartAsync(Trailers headers)
    {
        stream.WriteOptions = Buffered;
        return call.WriteResponseHeadersAsync(headers);
    }

    /// <summary>The answer is serialized before this returns. When the client is gone the next flush says so.</summary>
    public void Write(T answer)
    {
        if (lastWrite.IsCompletedSuccessfully)
        {
            lastWrite = stream.WriteAsync(answer);
        }
    }

    /// <exception cref="Exception">The client is gone or does not read, or the answer could not be written.</exception>
    public ValueTask FlushAsync() => lastWrite.IsCompletedSuccessfully ? timeout.FlushAsync() : new(lastWrite);
}
