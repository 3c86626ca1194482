namespace GoQueue.Core.Records;

/// <summary>The kinds of batches that a caller accepts in addition to plain data.</summary>
[Flags]
public enum RecordBatchKinds
{
    /// <summary>Non-transactional data batches, the only kind that an ordinary client may send.</summary>
    Data = 0,

    /// <summary>Batches with the transactional bit.</summary>
    Transactional = 1,

    /// <summary>State records, which only brokers write.</summary>
    Control = 2,
}
