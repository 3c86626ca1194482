namespace GoQueue.Testing;

/// <summary>What code allocates once it is warm.</summary>
public static class Allocated
{
    private const int Rounds = 5;

    /// <summary>Returns the bytes of the round with the fewest. Early rounds make tables grow and fill shared pools.</summary>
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
