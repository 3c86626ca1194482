namespace GoQueue.Testing;

/// <summary>What code allocates once it is warm.</summary>
public static class Allocated
{
    private const int Rounds = 5;

    /// <summary>
    /// Bytes of the round with the fewest. The first one makes tables grow, and the count of a thread jumps now and then while other tests
    /// run beside it.
    /// </summary>
    public static long By(Action work)
    {
        long least = long.MaxValue;
        for (int round = 0; round < Rounds; round++)
        {
            long before = GC.GetAllocatedBytesForCurrentThread();
            work();
            least = Math.Min(least, GC.GetAllocatedBytesForCurrentThread() - before);
        }

        return least;
    }
}
