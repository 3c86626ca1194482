namespace GoQueue.Storage;

/// <summary>When appended data is fsynced.</summary>
public enum FlushMode
{
    /// <summary>Before it counts towards an acknowledgement (the default).</summary>
    Flush = 0,

    /// <summary>At every flush interval. A power failure can lose acknowledged records.</summary>
    Interval = 1,

    /// <summary>At the discretion of the operating system.</summary>
    None = 2,
}
