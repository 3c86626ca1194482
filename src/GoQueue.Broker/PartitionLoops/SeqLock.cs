namespace GoQueue.Broker.PartitionLoops;

/// <summary>
/// A sequence lock: readers get a consistent copy of a struct without locking or allocating. Callers must serialize writes.
/// </summary>
internal sealed class SeqLock<T>(T value)
    where T : struct
{
    private T value = value;
    private int version; // odd while the value is being written

    public T Read()
    {
        SpinWait spin = default;
        while (true)
        {
            int before = Volatile.Read(ref version);
            T copy = value;
            Volatile.ReadBarrier();
            if (before % 2 == 0 && before == Volatile.Read(ref version))
            {
                return copy;
            }

            spin.SpinOnce(sleep1Threshold: -1); // writing takes nanoseconds
        }
    }

    public void Write(in T next)
    {
        int before = version;
        version = before + 1;
        Volatile.WriteBarrier();
        value = next;
        Volatile.Write(ref version, before + 2);
    }
}
