namespace GoQueue.Client.Producing;

/// <summary>Appends a message to its partition. Returns false if there is no buffer space.</summary>
internal delegate bool AdmitSend(in ProducerMessage message, long tag, DeliverySource? source, long size);

/// <summary>
/// A send that waits for buffer space or topic metadata. It ends exactly once: accepted, failed or cancelled. A failure is reported through
/// the delivery source if there is one, and otherwise through <see cref="Over"/>.
/// </summary>
internal sealed class WaitingSend(ProducerMessage message, long tag, DeliverySource? source, long size, long deadline)
{
    private const int Waits = 0;
    private const int Claimed = 1;
    private const int Ended = 2;

    private readonly TaskCompletionSource over = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private CancellationTokenRegistration registration;
    private bool isAccepted; // accessed only by the admitting thread
    private int state;

    public long Deadline => deadline;

    public ProducerMessage Message => message;

    public bool IsOver => Volatile.Read(ref state) == Ended;

    /// <summary>Completes when the message is accepted. On failure it faults, unless a delivery source reports the error.</summary>
    public Task Over => over.Task;

    public void CancelBy(CancellationToken cancellationToken)
    {
        if (cancellationToken.CanBeCanceled)
        {
            registration = cancellationToken.UnsafeRegister(
                static (send, token) => ((WaitingSend)send!).End(new OperationCanceledException(token)),
                this
            );
            if (IsOver)
            {
                registration.Dispose();
            }
        }
    }

    /// <summary>
    /// Tries to admit the message. Returns false without buffer space. Throws on rejection, and the caller then fails the send.
    /// </summary>
    public bool TryAdmit(AdmitSend admitSend)
    {
        if (Interlocked.CompareExchange(ref state, Claimed, Waits) != Waits)
        {
            return IsOver;
        }

        try
        {
            isAccepted = admitSend(message, tag, source, size);
            return isAccepted;
        }
        finally
        {
            Volatile.Write(ref state, isAccepted ? Ended : Waits);
        }
    }

    /// <summary>Notifies the sender of acceptance. Call this after dequeuing, so that the sender's next message need not queue.</summary>
    public void Left()
    {
        if (isAccepted)
        {
            registration.Unregister();
            over.TrySetResult();
        }
    }

    public void Fail(GoQueueException because) => End(because);

    private void End(Exception because)
    {
        SpinWait spin = default;
        while (true)
        {
            int seen = Interlocked.CompareExchange(ref state, Ended, Waits);
            if (seen == Ended)
            {
                return;
            }

            if (seen == Waits)
            {
                break;
            }

            spin.SpinOnce(); // another thread is admitting the send, which takes about a microsecond
        }

        registration.Unregister();
        if (source is not null)
        {
            source.Fail(because);
            over.TrySetResult();
        }
        else if (because is OperationCanceledException cancelled)
        {
            over.TrySetCanceled(cancelled.CancellationToken);
        }
        else
        {
            over.TrySetException(because);
        }
    }
}
