namespace GoQueue.EntityFrameworkCore;

/// <summary>The consecutive failures of a loop. Only the loop writes it.</summary>
internal sealed class FailureStreak
{
    private volatile int count;

    public int Count => count;

    public string? LastError { get; private set; }

    public void Add(Exception failure)
    {
        LastError = failure.Message;
        count = int.CreateSaturating(count + 1L);
    }

    public void Reset() => count = 0;
}
