namespace GoQueue.Client.Transport;

/// <summary>When a connection with active calls sends an HTTP/2 ping, and how long it waits for the response before it closes.</summary>
/// <param name="CheckInterval">The resolution of both times in the built-in HTTP/2 implementation.</param>
internal sealed record KeepAlive(TimeSpan Delay, TimeSpan Timeout, TimeSpan CheckInterval)
{
    public static KeepAlive Default { get; } = new(TimeSpan.FromSeconds(20), TimeSpan.FromSeconds(10), TimeSpan.FromSeconds(5));

    /// <summary>For calls that another node can serve. The cluster itself replaces a node that is silent for 3 seconds.</summary>
    public static KeepAlive Fast { get; } = new(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(3), TimeSpan.FromSeconds(1));
}
