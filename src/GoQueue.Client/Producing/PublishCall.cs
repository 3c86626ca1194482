using System.Collections.Concurrent;
using GoQueue.Client.Transport;
using GoQueue.Client.Wire;
using GoQueue.Core;
using GoQueue.Threading;

namespace GoQueue.Client.Producing;

/// <summary>
/// One <c>PublishStream</c> call: a stream to write to and the answers that came. Everything that happens raises the loop's signal. It never
/// opens again after it ended.
/// </summary>
internal sealed class PublishCall : IAsyncDisposable
{
    private static readonly TimeSpan FarewellTime = TimeSpan.FromSeconds(1); // a courtesy; real time, whatever clock the client has

    private const int MaxAnswerBytes = 1 << 20; // an answer is some forty bytes, and a sentence when it is a refusal

    private readonly GrpcChannel channel;
    private readonly AsyncSignal signal;
    private readonly string? credential;
    private readonly CancellationTokenSource stopping = new();
    private readonly IDuplexCall call;
    private readonly ConcurrentQueue<PublishAnswer> answers = new();
    private readonly Task running;
    private Task writing = Task.CompletedTask;
    private volatile GoQueueException? failure;

    public PublishCall(GrpcChannel channel, AsyncSignal signal)
    {
        this.channel = channel;
        this.signal = signal;
        credential = channel.CurrentCredential();
        call = channel.NewDuplexCall("PublishStream", MaxAnswerBytes, message => answers.Enqueue(PublishAnswer.Parse(message.Span)), signal.Set);
        running = RunAsync();
    }

    /// <summary>The connection stands and nothing is being written: <see cref="Write"/> may be called.</summary>
    public bool CanWrite => call.IsOpen && failure is null && writing.IsCompleted;

    /// <summary>Why the call is over; null as long as it is not. Answers that came before are still to be taken.</summary>
    public GoQueueException? Failure => failure;

    /// <summary>Skips rejections for a replaced credential: the call breaks, and the next call retries those batches.</summary>
    public bool TryTakeAnswer(out PublishAnswer answer)
    {
        while (answers.TryDequeue(out answer))
        {
            if (!channel.IsCredentialReplaced(answer.Error.Code, credential))
            {
                return true;
            }

            Break(new GoQueueException(ErrorCode.Unreachable, $"reopening the stream with a new credential: {answer.Error.Detail}"));
        }

        return false;
    }

    /// <summary>Sends these bytes, which stay untouched until <see cref="CanWrite"/> again.</summary>
    public void Write(ReadOnlyMemory<byte> frames) => writing = WriteAsync(frames);

    /// <summary>Gives the call up, for a reason of ours.</summary>
    public void Break(GoQueueException because)
    {
        End(because);
        stopping.Cancel();
    }

    /// <summary>Ends the request, so that the server sees an orderly end instead of a reset; waits for its answer a moment.</summary>
    /// <remarks>The answer to the last write may be here before the write itself has returned, so that is waited for first.</remarks>
    public async Task FinishAsync()
    {
        if (!call.IsOpen || failure is not null)
        {
            return;
        }

        await writing.WaitAsync(FarewellTime).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (CanWrite)
        {
            await call.FinishAsync().WaitAsync(FarewellTime).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await running.WaitAsync(FarewellTime).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Cuts the call. Afterwards nothing of it touches any buffer.</summary>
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
            End(end.Code == ErrorCode.None
                ? new GoQueueException(ErrorCode.Unreachable, "the server ended the publish stream")
                : new GoQueueException(end.Code, end.Detail));
        }
        catch (Exception problem)
        {
            End(channel.Translate(problem));
        }
    }

    private async Task WriteAsync(ReadOnlyMemory<byte> frames)
    {
        try
        {
            await call.WriteAsync(frames, stopping.Token).ConfigureAwait(false);
        }
        catch (Exception problem)
        {
            // A server that refuses what is being written says why in its answer, which may be on its way still.
            await running.WaitAsync(FarewellTime).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            End(channel.Translate(problem));
        }

        signal.Set();
    }

    private void End(GoQueueException because)
    {
        Interlocked.CompareExchange(ref failure, because, null);
        signal.Set();
    }
}
