using Microsoft.EntityFrameworkCore;

namespace GoQueue.EntityFrameworkCore;

/// <summary>Wakes this process's relay when a context has saved messages, which avoids the latency of polling.</summary>
internal sealed class OutboxSignal
{
    private readonly SemaphoreSlim saved = new(0);

    public void WakeOnSave(DbContext context)
    {
        context.SavedChanges -= OnSaved;
        context.SavedChanges += OnSaved;
    }

    public Task WaitAsync(TimeSpan timeout, CancellationToken cancellationToken) => saved.WaitAsync(timeout, cancellationToken);

    public void Wake()
    {
        if (saved.CurrentCount == 0)
        {
            saved.Release();
        }
    }

    private void OnSaved(object? sender, SavedChangesEventArgs e) => Wake();
}
