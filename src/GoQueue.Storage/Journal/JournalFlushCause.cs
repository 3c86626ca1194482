namespace GoQueue.Storage.Journal;

/// <summary>Why the journal asks a log to flush its segment.</summary>
public enum JournalFlushCause
{
    /// <summary>The log's oldest entry has reached the maximum age.</summary>
    Age = 0,

    /// <summary>Three quarters of the buffer memory are in use.</summary>
    Memory = 1,

    /// <summary>The journal needs its oldest file back, or cannot be written.</summary>
    Space = 2,
}
