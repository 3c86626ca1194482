namespace GoQueue.Client.Producing;

/// <summary>
/// The broker-assigned producer ID and an epoch, which the client bumps per partition to recover from a sequence gap
/// (docs/internals/rules.md I2, I3).
/// </summary>
internal readonly record struct ProducerIdentity(long Id, short Epoch)
{
    public static readonly ProducerIdentity None = new(-1, -1);

    public bool IsNone => Id < 0;

    public bool HasNextEpoch => Epoch < short.MaxValue;

    public ProducerIdentity NextEpoch => this with { Epoch = (short)(Epoch + 1) };
}
