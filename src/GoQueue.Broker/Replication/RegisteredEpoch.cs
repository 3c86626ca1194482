using GoQueue.Core;

namespace GoQueue.Broker.Replication;

/// <summary>Holds this process's broker epoch. It is None until registration, and replicas do not fetch until then.</summary>
public sealed class RegisteredEpoch
{
    private long value;

    public BrokerEpoch Value
    {
        get => new(Volatile.Read(ref value));
        set => Volatile.Write(ref this.value, value.Value);
    }
}
