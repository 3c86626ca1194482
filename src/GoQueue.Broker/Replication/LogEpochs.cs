using GoQueue.Core;
using GoQueue.Replication;
using GoQueue.Storage;

namespace GoQueue.Broker.Replication;

/// <summary>Adapts a log's leader epoch history for the replication protocol. Thread-safe.</summary>
internal sealed class LogEpochs(PartitionLog log) : IEpochHistory
{
    public EpochEnd EndOffsetFor(LeaderEpoch epoch)
    {
        EpochStart end = log.Epochs.EndOffsetFor(epoch, log.EndOffset);
        return new EpochEnd(end.Epoch, end.StartOffset);
    }

    public LeaderEpoch EpochAt(Offset offset) => log.Epochs.EpochAt(offset);
}
