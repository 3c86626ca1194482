using GoQueue.Core;
using Microsoft.Extensions.Logging;

namespace GoQueue.Broker;

/// <summary>Log messages of this project, with ids from 2000.</summary>
internal static partial class Log
{
    [LoggerMessage(2000, LogLevel.Critical, "Partition {Partition} stopped with {Code}; restart the node to recover it")]
    public static partial void PartitionFailed(ILogger logger, Exception failure, TopicPartition partition, ErrorCode code);

    [LoggerMessage(
        2001,
        LogLevel.Error,
        "No disk space for partition {Partition}: publishes are rejected until space is available; reads continue"
    )]
    public static partial void DiskFull(ILogger logger, Exception failure, TopicPartition partition);

    [LoggerMessage(2002, LogLevel.Information, "Retention advanced the log start offset of partition {Partition} from {Before} to {After}")]
    public static partial void RetentionApplied(ILogger logger, TopicPartition partition, Offset before, Offset after);

    [LoggerMessage(2003, LogLevel.Debug, "Partition {Partition} expired {Count} idle producers")]
    public static partial void ProducersExpired(ILogger logger, TopicPartition partition, int count);

    [LoggerMessage(
        2004,
        LogLevel.Warning,
        "The state snapshot of partition {Partition} at {At} is unreadable ({Detail}); replaying the log instead"
    )]
    public static partial void StateSnapshotUnreadable(ILogger logger, TopicPartition partition, Offset at, string detail);

    [LoggerMessage(2006, LogLevel.Information, "Topic {Name} ({Topic}) was deleted; removing its partitions")]
    public static partial void TopicDeleted(ILogger logger, string name, TopicId topic);

    [LoggerMessage(
        2018,
        LogLevel.Information,
        "Topic {Name} ({Topic}) was deleted and can be restored until {Until}; closing its partitions"
    )]
    public static partial void TopicKept(ILogger logger, string name, TopicId topic, UnixMillis until);

    [LoggerMessage(
        2019,
        LogLevel.Warning,
        "The disk is full: permanently removing deleted topic {Name} ({Topic}), which was to be retained until {Until}"
    )]
    public static partial void TopicMakesRoom(ILogger logger, string name, TopicId topic, UnixMillis until);

    [LoggerMessage(2007, LogLevel.Error, "Partition {Partition} cannot be opened")]
    public static partial void PartitionUnopenable(ILogger logger, Exception failure, TopicPartition partition);

    [LoggerMessage(2060, LogLevel.Warning, "Could not create the files of {Count} new partitions in one batch; creating them individually")]
    public static partial void NotMadeTogether(ILogger logger, Exception failure, int count);

    [LoggerMessage(2008, LogLevel.Warning, "Ignoring directory {Name}: it belongs to no topic in the metadata log")]
    public static partial void OrphanDirectory(ILogger logger, string name);

    [LoggerMessage(2009, LogLevel.Information, "Broker {Node} opened {Topics} topics and {Partitions} partitions in {Millis} ms")]
    public static partial void BrokerOpened(ILogger logger, NodeId node, int topics, int partitions, long millis);

    [LoggerMessage(2010, LogLevel.Error, "Removing the files of partition {Partition} failed; retrying at the next start")]
    public static partial void RemovalFailed(ILogger logger, Exception failure, TopicPartition partition);

    [LoggerMessage(2011, LogLevel.Error, "Maintenance of partition {Partition} failed; retrying in the next round")]
    public static partial void MaintenanceFailed(ILogger logger, Exception failure, TopicPartition partition);

    [LoggerMessage(2012, LogLevel.Critical, "A background task failed and is restarting: {Work}")]
    public static partial void WorkFailed(ILogger logger, Exception failure, string work);

    [LoggerMessage(2089, LogLevel.Warning, "The shutdown continues without waiting for background work: {Work}")]
    public static partial void WorkAbandoned(ILogger logger, string work);

    [LoggerMessage(2013, LogLevel.Information, "Compacted partition {Partition}: {Before} to {After} bytes")]
    public static partial void Compacted(ILogger logger, TopicPartition partition, long before, long after);

    [LoggerMessage(2014, LogLevel.Error, "Compaction of partition {Partition} is suspended until the node restarts: {Problem}")]
    public static partial void CompactionBlocked(ILogger logger, TopicPartition partition, string problem);

    [LoggerMessage(2016, LogLevel.Error, "The scrubber found corrupt data in partition {Partition}, segment {Segment}, at offset {At}")]
    public static partial void ScrubFoundDamage(ILogger logger, TopicPartition partition, Offset segment, Offset at);

    [LoggerMessage(
        2090,
        LogLevel.Error,
        "Partition {Partition} stopped because this node ran out of memory or file handles; reopening its log"
    )]
    public static partial void Starved(ILogger logger, Exception failure, TopicPartition partition);

    [LoggerMessage(
        2017,
        LogLevel.Error,
        "Partition {Partition} stopped because its file was truncated externally; reopening its log. The replica is rebuilt if other "
            + "replicas have all data"
    )]
    public static partial void CutShort(ILogger logger, Exception failure, TopicPartition partition);

    [LoggerMessage(2015, LogLevel.Information, "Disk space is available again for partition {Partition}")]
    public static partial void RoomAgain(ILogger logger, TopicPartition partition);

    [LoggerMessage(
        2030,
        LogLevel.Information,
        "Leading partition {Partition} in epoch {Epoch} from offset {From}, {InSync} replicas in sync"
    )]
    public static partial void BecameLeader(ILogger logger, TopicPartition partition, LeaderEpoch epoch, Offset from, int inSync);

    [LoggerMessage(2031, LogLevel.Information, "Following {Leader} for partition {Partition} in epoch {Epoch} from offset {From}")]
    public static partial void BecameFollower(ILogger logger, TopicPartition partition, NodeId leader, LeaderEpoch epoch, Offset from);

    [LoggerMessage(
        2032,
        LogLevel.Information,
        "Truncated partition {Partition} from {Before} to {After}: its log diverged from the leader's"
    )]
    public static partial void Truncated(ILogger logger, TopicPartition partition, Offset before, Offset after);

    [LoggerMessage(
        2033,
        LogLevel.Critical,
        "Truncating partition {Partition} to {To}, below its high watermark {HighWatermark}: an unclean election lost committed "
            + "records; a copy of them is kept in the partition's directory"
    )]
    public static partial void TruncatedBelowHighWatermark(ILogger logger, TopicPartition partition, Offset to, Offset highWatermark);

    [LoggerMessage(
        2034,
        LogLevel.Error,
        "Discarding leader data for partition {Partition}: it starts at offset {First}, but the local log ends at {End}"
    )]
    public static partial void UnfitData(ILogger logger, TopicPartition partition, Offset first, Offset end);

    [LoggerMessage(2035, LogLevel.Debug, "Fetching from {Leader} failed: {Error}")]
    public static partial void FetchFailed(ILogger logger, NodeId leader, Error error);

    [LoggerMessage(2036, LogLevel.Error, "The replica fetcher for {Leader} failed; restarting its session")]
    public static partial void FetcherFailed(ILogger logger, Exception failure, NodeId leader);

    [LoggerMessage(2037, LogLevel.Error, "Rejected data of partition {Partition} from {Leader}: {Error}")]
    public static partial void CorruptFetch(ILogger logger, TopicPartition partition, NodeId leader, Error error);

    [LoggerMessage(2038, LogLevel.Information, "Proposed ISR {Members} for partition {Partition}: {Outcome}")]
    public static partial void InSyncProposed(ILogger logger, TopicPartition partition, string members, string outcome);

    [LoggerMessage(
        2039,
        LogLevel.Warning,
        "Partition {Partition} ends at {End}, before the leader's log start offset {LogStart}; restarting the log there from the "
            + "leader's snapshot"
    )]
    public static partial void StartsOver(ILogger logger, TopicPartition partition, Offset end, Offset logStart);

    [LoggerMessage(2041, LogLevel.Warning, "Catching up with {Leader} for partition {Partition} failed: {Error}; retrying")]
    public static partial void CatchUpFailed(ILogger logger, TopicPartition partition, NodeId leader, Error error);

    [LoggerMessage(
        2043,
        LogLevel.Error,
        "Stored data of partition {Partition} is corrupt (at offset {At}, in {File}); rebuilding the replica from {Leader} and keeping the "
            + "corrupt files as {Aside}"
    )]
    public static partial void BeginsAnew(ILogger logger, TopicPartition partition, Offset at, string file, NodeId leader, string aside);

    [LoggerMessage(
        2040,
        LogLevel.Information,
        "The replica of partition {Partition} was reassigned in partition epoch {Epoch}; removing it from this node"
    )]
    public static partial void ReplicaRemoved(ILogger logger, TopicPartition partition, int epoch);
}
