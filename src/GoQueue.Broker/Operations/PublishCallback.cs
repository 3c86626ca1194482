using System.Runtime.CompilerServices;

namespace GoQueue.Broker.Operations;

/// <summary>
/// Receives the result of one publish at a time on the thread that completes it, which saves a thread switch. That thread can hold the
/// partition's lock, so the callbacks must not block, throw or call the broker.
/// </summary>
public abstract class PublishCallback
{
    private readonly Action completed;
    private ValueTaskAwaiter<PublishReceipt> awaiter;

    protected PublishCallback()
    {
        completed = Complete;
    }

    /// <summary>Calls one of the callbacks when the publish completes, possibly before returning. Does not allocate.</summary>
    protected void WaitFor(ValueTask<PublishReceipt> publish)
    {
        awaiter = publish.GetAwaiter();
        if (awaiter.IsCompleted)
        {
            Complete();
        }
        else
        {
            awaiter.UnsafeOnCompleted(completed);
        }
    }

    protected abstract void OnCompleted(in PublishReceipt receipt);

    protected abstract void OnFailed(Exception failure);

    private void Complete()
    {
        ValueTaskAwaiter<PublishReceipt> done = awaiter;
        awaiter = default;
        PublishReceipt receipt;
        try
        {
            receipt = done.GetResult();
        }
        catch (Exception failure)
        {
            OnFailed(failure);
            return;
        }

        OnCompleted(receipt);
    }
}
