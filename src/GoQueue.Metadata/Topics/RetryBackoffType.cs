namespace GoQueue.Metadata.Topics;

/// <summary>How a message's retry backoff grows with each failure. The numbers are part of the stored format.</summary>
public enum RetryBackoffType
{
    /// <summary>Doubles after each failure: 1, 2, 4, 8 s.</summary>
    Exponential = 0,

    /// <summary>Grows by a constant amount after each failure: 1, 2, 3, 4 s.</summary>
    Linear = 1,
}
