namespace GoQueue.Server.Configuration;

/// <summary>The broker's dedicated threads for blocking disk I/O, separate from the thread pool.</summary>
internal sealed record BrokerThreads
{
    /// <summary>The number of threads that write and fsync partitions, which is also the number of concurrent fsyncs.</summary>
    public required int Committers { get; init; }

    /// <summary>The number of threads that read older data from disk.</summary>
    public required int Readers { get; init; }

    /// <summary>
    /// Resolves 0 to four threads per CPU, and at least 16. Committers mostly wait for the disk, which completes concurrent fsyncs almost
    /// as fast as one. With one thread per CPU, a node with many quiet partitions would run its fsyncs serially.
    /// </summary>
    public static int ResolveCommitters(int given) => given > 0 ? given : Math.Clamp(4 * Environment.ProcessorCount, 16, 64);

    /// <summary>Resolves 0 to one thread per CPU, and at least two, so that a single read cannot block all others.</summary>
    public static int ResolveReaders(int given) => given > 0 ? given : Math.Clamp(Environment.ProcessorCount, 2, 64);
}
