using System.Collections.Concurrent;
using GoQueue.Client.Transport;
using GoQueue.Client.Wire;
using GoQueue.Core;
using GoQueue.Threading;

namespace GoQueue.Client.Producing;

/// <summary>
/// One <c>PublishStream</c> call with its request stream and received responses. Every event signals the publish loop. An ended call is
/// never reopened.
/// </summary>
internal sealed class PublishCall : IAsyncDisposable
{
    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(1); // Best effort; uses real time, not the client's clock.

    private const int MaxResponseBytes = 1 << 20; // a typical response has about 40 bytes, plus any error text

    private readonly GrpcChannel channel;
    private readonly AsyncSignal signal;
    private readonly string? credential;
    private readonly CancellationTokenSource stopping = new();
    private readonly IDuplexCall call;
    private readonly ConcurrentQueue<PublishResponseFrame> responses = new();
    private readonly Task running;
    private Task writing = Task.CompletedTask;
    private volatile bool isWriting; // cleared before the signal is set; the task completes only after it
    private volatile GoQueueException? failure;

    public PublishCall(GrpcChannel channel, AsyncSignal signal)
    {
        this.channel = channel;
        this.signal = signal;
        credential = channel.CurrentCredential();
        call = channel.NewDuplexCall(
            "PublishStream",
            MaxResponseBytes,
            message => responses.Enqueue(PublishResponseFrame.Parse(message.Span)),
            signal.Set
        );
        running = RunAsync();
    }

    /// <summary>Whether the stream is open and idle, so that <see cref="Write"/> may be called.</summary>
    public bool CanWrite => call.IsOpen && failure is null && !isWriting;

    /// <summary>The reason the call ended, or null while it is active. Responses received earlier must still be drained.</summary>
    public GoQueueException? Failure => failure;

    /// <summary>Skips rejections for a replaced credential: the call breaks, and the next call retries those batches.</summary>
    public bool TryTakeResponse(out PublishResponseFrame response)
    {
        while (responses.TryDequeue(out response))
        {
            if (!channel.IsCredentialReplaced(response.Error.Code, credential))
            {
                return true;
            }

            Break(new GoQueueException(ErrorCode.Unreachable, $"reopening the stream with a new credential: {response.Error.Detail}"));
        }

        return false;
    }

    /// <summary>Sends the frames. They must not be modified until <see cref="CanWrite"/> is true again.</summary>
    public void Write(ReadOnlyMemory<byte> frames) => writing = WriteAsync(frames);

    /// <summary>Aborts the call from the client side.</summary>
    public void Break(GoQueueException because)
    {
        End(because);
        stopping.Cancel();
    }

    /// <summary>
    /// Half-closes the stream, so that the server sees a clean end instead of a reset, and waits briefly for the response.
    /// </summary>
    /// <remarks>Waits for the last write first, because its response can arrive before the write returns.</remarks>
    public async Task FinishAsync()
    {
        if (!call.IsOpen || failure is not null)
        {
            return;
        }

        await writing.WaitAsync(CloseTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (CanWrite)
        {
            await call.FinishAsync().WaitAsync(CloseTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await running.WaitAsync(CloseTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Cancels the call. It accesses no buffers afterwards.</summary>
    public async ValueTask DisposeAsync()
    {
        await stopping.CancelAsync().ConfigureAwait(false);
        await running.ConfigureAwait(false);
        await writing.ConfigureAwait(false);
        stopping.Dispose();
    }

    private async Task RunAsync()
    {
        try
        {
            using HttpResponseMessage response = await call.RunAsync(stopping.Token).ConfigureAwait(false);
            Error end = GrpcChannel.EndOf(response);
            End(
                end.Code == ErrorCode.None
                    ? new GoQueueException(ErrorCode.Unreachable, "the server ended the publish stream")
                    : new GoQueueException(end.Code, end.Detail)
            );
        }
        catch (Exception problem)
        {
            End(channel.Translate(problem));
        }
    }

    private async Task WriteAsync(ReadOnlyMemory<byte> frames)
    {
        isWriting = true;
        try
        {
            await call.WriteAsync(frames, stopping.Token).ConfigureAwait(false);
        }
        catch (Exception problem)
        {
            // If the server rejected the write, its response with the reason may still be in flight.
            await running.WaitAsync(CloseTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            End(channel.Translate(problem));
        }

        isWriting = false;
        signal.Set();
    }

    private void End(GoQueueException because)
    {
        Interlocked.CompareExchange(ref failure, because, null);
        signal.Set();
    }
}
