using GoQueue.Core;
using GoQueue.Core.Records;

namespace GoQueue.Broker.Operations;

/// <summary>Hides redriven messages from the groups that they are not for. Their batches are returned empty, as after compaction.</summary>
public static class TargetedBatches
{
    /// <summary>Returns whether the result contains a <see cref="TargetedBatch"/>.</summary>
    public static bool AreIn(FetchResult read)
    {
        for (int i = 0; i < read.Slices.Count; i++)
        {
            foreach (ReadOnlySpan<byte> batch in new RecordBatchSequence(read.Slices[i].Span))
            {
                if (TargetedBatch.GroupOf(batch) is not null)
                {
                    return true;
                }
            }
        }

        return false;
    }

    /// <summary>Empties the batches of other groups. Takes ownership of the result.</summary>
    /// <param name="group">The reading group, without a tenant prefix. Null hides every targeted batch.</param>
    /// <param name="recipientOf">Maps the group that a batch names to its current name.</param>
    public static FetchResult Hide(FetchResult read, string? group, Func<string, string>? recipientOf = null)
    {
        if (!AreIn(read))
        {
            return read;
        }

        using FetchResult original = read;
        using RecordBatchRewriter rewriter = new();
        List<BufferSlice> visible = [];
        foreach (BufferSlice slice in read.Slices)
        {
            int position = slice.Start;
            foreach (ReadOnlySpan<byte> batch in new RecordBatchSequence(slice.Span))
            {
                if (TargetedBatch.GroupOf(batch) is { } target && target != group && (recipientOf is null || recipientOf(target) != group))
                {
                    rewriter.Begin(batch);
                    visible.Add(new BufferSlice(rewriter.Build(), 0, RecordBatchLayout.HeaderSize));
                }
                else
                {
                    visible.Add(new BufferSlice(slice.Buffer.Retain(), position, batch.Length));
                }

                position += batch.Length;
            }
        }

        return read.With(visible, read.Error);
    }
}
