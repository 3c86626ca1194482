namespace GoQueue.Cli.Bench;

/// <summary>
/// Checks that a partition's offsets and each sender's sequence numbers are consecutive. Use one instance per partition. Not thread-safe.
/// </summary>
internal sealed class OrderCheck
{
    private const long Unseen = -1;

    // By sender; a benchmark has a few of them.
    private long[] nextSequence = [];
    private long nextOffset = Unseen;

    public long Messages { get; private set; }

    /// <summary>Offsets that did not follow the one before.</summary>
    public long OffsetGaps { get; private set; }

    /// <summary>The count of skipped sequence numbers.</summary>
    public long Lost { get; private set; }

    /// <summary>The count of duplicate or out-of-order sequence numbers.</summary>
    public long RepeatedOrLate { get; private set; }

    /// <summary>Messages without a stamp, which are counted but not verified.</summary>
    public long Unstamped { get; private set; }

    public void See(long offset, ReadOnlySpan<byte> value)
    {
        Messages++;
        OffsetGaps += nextOffset != Unseen && offset != nextOffset ? 1 : 0;
        nextOffset = offset + 1;
        if (!StampedPayload.TryRead(value, out StampedPayload stamp))
        {
            Unstamped++;
            return;
        }

        if (stamp.Producer >= nextSequence.Length)
        {
            int known = nextSequence.Length;
            Array.Resize(ref nextSequence, stamp.Producer + 1);
            Array.Fill(nextSequence, Unseen, known, nextSequence.Length - known);
        }

        ref long expected = ref nextSequence[stamp.Producer];
        if (expected == Unseen || stamp.Sequence == expected)
        {
            expected = stamp.Sequence + 1;
        }
        else if (stamp.Sequence > expected)
        {
            Lost += stamp.Sequence - expected;
            expected = stamp.Sequence + 1;
        }
        else
        {
            RepeatedOrLate++;
        }
    }
}
