namespace GoQueue.Core.Records;

/// <summary>
/// Splits concatenated batches, as found in logs and fetch responses: <c>foreach (ReadOnlySpan&lt;byte&gt; batch in new
/// RecordBatchSequence(bytes))</c>. It reads only the length fields; use <see cref="RecordBatchValidator"/> to validate a batch.
/// Enumeration stops when no whole batch remains, and <see cref="Rest"/> then holds the remaining bytes.
/// </summary>
public ref struct RecordBatchSequence
{
    public RecordBatchSequence(ReadOnlySpan<byte> bytes)
    {
        Rest = bytes;
    }

    public ReadOnlySpan<byte> Current { get; private set; }

    /// <summary>
    /// The bytes after the current batch. If it is not empty when the enumeration ends, the input is truncated or corrupt.
    /// </summary>
    public ReadOnlySpan<byte> Rest { get; private set; }

    public readonly RecordBatchSequence GetEnumerator() => this;

    public bool MoveNext()
    {
        if (Rest.Length < RecordBatchLayout.HeaderSize)
        {
            return false;
        }

        long size = new RecordBatchHeader(Rest).TotalSize;
        if (size < RecordBatchLayout.HeaderSize || size > Rest.Length)
        {
            return false;
        }

        Current = Rest[..(int)size];
        Rest = Rest[(int)size..];
        return true;
    }
}
