using GoQueue.Core;
using GoQueue.Metadata.Recovery;
using GoQueue.Metadata.Transactions;
using GoQueue.Storage;
using GoQueue.Storage.Directories;
using Microsoft.Extensions.Logging.Abstractions;

namespace GoQueue.Broker.PartitionLoops;

/// <summary>Reads the state of a partition on a stopped node, for disaster recovery.</summary>
public static class StoppedPartition
{
    /// <summary>Recovers the log as a node does at startup, and replays it.</summary>
    public static SurvivingLog Read(ILogDirectory directory, TopicPartition partition, UnixMillis now)
    {
        using PartitionLog log = PartitionLog.Open(directory, LogIdentity.Of(partition), new PartitionLogOptions(), now);
        log.Flush();
        PartitionFold fold = new(partition, log, NullLogger.Instance);
        fold.Files.Dispose();
        return new SurvivingLog(
            log.EndOffset,
            [.. fold.State.Transactions.Open.Select(static open => new TransactionId(open.Producer, open.Epoch))]
        );
    }
}
