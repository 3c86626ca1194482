namespace GoQueue.Server.Runtime;

/// <summary>Passes the listeners' bound addresses to the broker, which opens later and registers them with the cluster.</summary>
internal sealed class BoundListeners
{
    private ServerAddresses? addresses;

    public ServerAddresses Addresses
    {
        get => addresses ?? throw new InvalidOperationException("the listeners are not open");
        set => addresses = value;
    }
}
