namespace GoQueue.Client.Producing;

/// <summary>
/// Links a batch to a pending flush. Waiters on the same batch form a list through <see cref="After"/>, so the batch stores only one
/// reference.
/// </summary>
internal sealed class FlushWaiter(FlushRequest request, FlushWaiter? after)
{
    /// <summary>Counts the batch as settled for this waiter and for those before it.</summary>
    public void OneLess()
    {
        for (FlushWaiter? waiter = this; waiter is not null; waiter = waiter.After)
        {
            waiter.Request.Done();
        }
    }

    /// <summary>Makes every flush in this list also wait for another batch.</summary>
    public void WaitAlsoFor(ProducerBatch batch)
    {
        for (FlushWaiter? waiter = this; waiter is not null; waiter = waiter.After)
        {
            if (batch.Flush?.IsFor(waiter.Request) != true)
            {
                waiter.Request.Add();
                batch.Flush = new FlushWaiter(waiter.Request, batch.Flush);
            }
        }
    }

    private bool IsFor(FlushRequest wanted) => request == wanted || After?.IsFor(wanted) == true;

    private FlushRequest Request => request;

    private FlushWaiter? After => after;
}

/// <summary>
/// One flush call across all publish loops. The count starts at one per loop, so the flush cannot finish before every loop has registered
/// its batches.
/// </summary>
internal sealed class FlushRequest(int loops)
{
    private readonly TaskCompletionSource finished = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int open = loops;

    public Task Finished => finished.Task;

    public void Add() => Interlocked.Increment(ref open);

    public void Done()
    {
        if (Interlocked.Decrement(ref open) == 0)
        {
            finished.TrySetResult();
        }
    }
}
