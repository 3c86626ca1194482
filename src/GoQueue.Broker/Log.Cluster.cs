using GoQueue.Core;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Policy;
using Microsoft.Extensions.Logging;

namespace GoQueue.Broker;

/// <summary>Registration and the controller, ids 2040-2059.</summary>
internal static partial class Log
{
    [LoggerMessage(
        2040,
        LogLevel.Information,
        "Broker {Node} registered with epoch {Epoch}; its epoch at the last clean shutdown was {Previous}"
    )]
    public static partial void BrokerRegistered(ILogger logger, NodeId node, BrokerEpoch epoch, BrokerEpoch previous);

    [LoggerMessage(2041, LogLevel.Warning, "Registration of broker {Node} was rejected; retrying: {Error}")]
    public static partial void RegistrationRefused(ILogger logger, NodeId node, Error error);

    [LoggerMessage(2042, LogLevel.Warning, "Registration of broker {Node} with epoch {Epoch} is no longer valid: {Error}")]
    public static partial void RegistrationLost(ILogger logger, NodeId node, BrokerEpoch epoch, Error error);

    [LoggerMessage(
        2043,
        LogLevel.Warning,
        "Broker {Node} is shutting down without confirmation from the controller after {Millis} ms; its partitions fail over when it "
            + "is detected as down"
    )]
    public static partial void StopNotConfirmed(ILogger logger, NodeId node, long millis);

    [LoggerMessage(2044, LogLevel.Information, "Node {Node} is the controller in term {Term}, starting at metadata version {Version}")]
    public static partial void ControllerBegins(ILogger logger, NodeId node, long term, long version);

    [LoggerMessage(2045, LogLevel.Warning, "The controller stalled for {Millis} ms; resetting the heartbeat timeout of every broker")]
    public static partial void ControllerPaused(ILogger logger, long millis);

    [LoggerMessage(2046, LogLevel.Information, "Broker {Node} with epoch {Epoch}: {Change}")]
    public static partial void BrokerChanged(ILogger logger, NodeId node, BrokerChange change, BrokerEpoch epoch);

    [LoggerMessage(2047, LogLevel.Information, "Changed {Applied} of {Wanted} partitions")]
    public static partial void PartitionsChanged(ILogger logger, int applied, int wanted);

    [LoggerMessage(
        2048,
        LogLevel.Warning,
        "Unclean election ({Kind}): {Leader} is the leader of partition {Partition} and may lack acknowledged records"
    )]
    public static partial void UncleanElection(ILogger logger, TopicPartition partition, NodeId leader, ElectionKind kind);

    [LoggerMessage(2049, LogLevel.Information, "Proposal {Command} was rejected: {Error}")]
    public static partial void ProposalRefused(ILogger logger, string command, Error error);

    [LoggerMessage(2050, LogLevel.Warning, "Proposal {Command} failed: {Error}")]
    public static partial void ProposalFailed(ILogger logger, string command, Error error);

    [LoggerMessage(2051, LogLevel.Information, "Quorum step {Step}: {Refusal}")]
    public static partial void QuorumStepped(ILogger logger, QuorumStep step, Error? refusal);

    [LoggerMessage(2052, LogLevel.Error, "The {Part} task of the cluster membership failed")]
    public static partial void MembershipFailed(ILogger logger, Exception failure, string part);

    [LoggerMessage(
        2053,
        LogLevel.Warning,
        "Could not write the clean shutdown marker of broker {Node}; the next start treats this shutdown as unclean"
    )]
    public static partial void MarkerNotWritten(ILogger logger, Exception failure, NodeId node);

    [LoggerMessage(2054, LogLevel.Warning, "Broker {Node} reports that its log of partition {Partition} failed: {Outcome}")]
    public static partial void ReplicaFailed(ILogger logger, NodeId node, TopicPartition partition, string outcome);

    [LoggerMessage(
        2056,
        LogLevel.Information,
        "Partition {Partition} copied a sealed segment from the leader: offsets {From} to {End}, {Bytes} bytes"
    )]
    public static partial void SegmentAdopted(ILogger logger, TopicPartition partition, Offset from, Offset end, long bytes);

    [LoggerMessage(2057, LogLevel.Information, "Copying a sealed segment of partition {Partition} from {Leader} failed: {Error}; retrying")]
    public static partial void ShipmentFailed(ILogger logger, TopicPartition partition, NodeId leader, Error error);

    [LoggerMessage(2058, LogLevel.Information, "Partition {Partition} is now open after an earlier failure to open it")]
    public static partial void PartitionOpenedLater(ILogger logger, TopicPartition partition);

    [LoggerMessage(
        2059,
        LogLevel.Warning,
        "The replica of partition {Partition} was reassigned while this node was down; deleting its files"
    )]
    public static partial void StrayRemoved(ILogger logger, TopicPartition partition);

    [LoggerMessage(
        2066,
        LogLevel.Error,
        "Partition {Partition} truncated offsets [{First}, {End}), written before the unclean or unverified election of epoch {Epoch}; "
            + "acknowledged records in this range are lost"
    )]
    public static partial void LossFound(ILogger logger, TopicPartition partition, Offset first, Offset end, LeaderEpoch epoch);

    [LoggerMessage(2055, LogLevel.Information, "Controller {Node} is shutting down and transferring leadership to {Successor}: {Refusal}")]
    public static partial void ControllerHandedOver(ILogger logger, NodeId node, NodeId successor, Error? refusal);

    [LoggerMessage(
        2067,
        LogLevel.Information,
        "All nodes run this release: the cluster is now at format level {Level}, and older releases can no longer join it"
    )]
    public static partial void LevelRaised(ILogger logger, byte level);

    [LoggerMessage(2061, LogLevel.Warning, "Fencing broker {Node}, because its links to {Missing} are down or flapping")]
    public static partial void BrokerCutOff(ILogger logger, NodeId node, NodeList missing);
}
