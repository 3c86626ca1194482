using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.IO.Pipelines;
using GoQueue.Broker.Transactions;
using GoQueue.Kafka.Groups;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Records;
using GoQueue.Kafka.Security;
using GoQueue.Kafka.Shares;
using GoQueue.Kafka.Topics;
using GoQueue.Kafka.Transactions;
using GoQueue.Metadata.Groups;
using Microsoft.Extensions.Logging;

namespace GoQueue.Kafka.Serving;

/// <summary>
/// Translates the Kafka protocol into broker operations. Responses derive from the broker's logs, so any node can
/// respond and all protocols show the same data.
/// </summary>
public sealed class KafkaListener(IKafkaBroker broker, KafkaLimits limits, IMeterFactory meters, TimeProvider time, ILogger log)
{
    private readonly SequenceGaps sequenceGaps = new();
    private readonly ClusterNodes internalNodes = new(broker, isExternal: false);
    private readonly ClusterNodes externalNodes = new(broker, isExternal: true);

    internal KafkaMetrics Metrics { get; } = new(meters);

    internal ConcurrentDictionary<(string Group, string Member, MemberOwner Owner), ShareSession> ShareSessions { get; } = new();

    /// <summary>Serves a connection until it closes.</summary>
    /// <param name="gone">Cancelled when the client disconnects.</param>
    public Task ServeAsync(IDuplexPipe connection, IKafkaClient client, CancellationToken gone) =>
        new KafkaConnection(this, connection, client, limits, time, log).RunAsync(gone);

    internal IKafkaBroker Broker => broker;

    /// <summary>Handles one request. The caller is responsible for the order of responses.</summary>
    internal ValueTask HandleAsync(
        KafkaRequest request,
        ResponseWriter to,
        ClientNames names,
        IKafkaClient client,
        KeptTransactions transactions,
        ShareSessions shares,
        HeartbeatSession heartbeats,
        ReadAhead ahead,
        CancellationToken cancellationToken
    )
    {
        names.Latest.BeginRequest();
        ClusterNodes nodes = client.IsExternal ? externalNodes : internalNodes;
        switch (request)
        {
            case ApiVersionsRequest versions:
                client.Software = string.IsNullOrEmpty(versions.Software)
                    ? client.Software
                    : $"{versions.Software}/{versions.SoftwareVersion}";
                ApiVersionsRequest.Write(to, KafkaError.None);
                return default;
            case MetadataRequest metadata:
                return new MetadataApi(broker, client, nodes, time).HandleAsync(metadata, to, names);
            case ProduceRequest produce:
                return new ProduceApi(broker, sequenceGaps, time).HandleAsync(produce, to, names);
            case InitProducerIdRequest init:
                return init.HandleAsync(to, broker, names, client, transactions, cancellationToken);
            case AddPartitionsToTxnRequest partitions:
                return partitions.HandleAsync(to, names, transactions, cancellationToken);
            case AddOffsetsToTxnRequest group:
                return group.HandleAsync(to, names, transactions, cancellationToken);
            case EndTxnRequest end:
                return end.HandleAsync(to, broker, names, transactions, cancellationToken);
            case TxnOffsetCommitRequest commit:
                return commit.HandleAsync(to, broker, names, cancellationToken);
            case FetchRequest fetch:
                return new FetchApi(broker, client, nodes, ahead, time).HandleAsync(fetch, to, names, cancellationToken);
            case ListOffsetsRequest offsets:
                return new ListOffsetsApi(broker, names).HandleAsync(offsets, to, cancellationToken);
            case DescribeProducersRequest producers:
                return new DescribeProducersApi(broker, names).HandleAsync(producers, to);
            case OffsetForLeaderEpochRequest epochs:
                return epochs.HandleAsync(to, broker, names, cancellationToken);
            case FindCoordinatorRequest find:
                find.Write(to, nodes);
                return default;
            case JoinGroupRequest join:
                return new GroupApi(broker, time).JoinAsync(join, to, names, client, cancellationToken);
            case SyncGroupRequest sync:
                return new GroupApi(broker, time).SyncAsync(sync, to, names, cancellationToken);
            case HeartbeatRequest beat:
                return new GroupApi(broker, time).HeartbeatAsync(beat, to, names, cancellationToken);
            case ConsumerGroupHeartbeatRequest beat:
                return beat.HandleAsync(to, broker, names, client, heartbeats, cancellationToken);
            case ConsumerGroupDescribeRequest describe:
                return describe.HandleAsync(to, broker, names, cancellationToken);
            case ShareGroupHeartbeatRequest beat:
                return beat.HandleAsync(to, broker, names, client, cancellationToken);
            case ShareGroupDescribeRequest describe:
                return describe.HandleAsync(to, broker, names, cancellationToken);
            case DescribeShareGroupOffsetsRequest offsets:
                return new ShareOffsetsApi(broker, names).DescribeAsync(offsets, to, cancellationToken);
            case AlterShareGroupOffsetsRequest offsets:
                return new ShareOffsetsApi(broker, names).AlterAsync(offsets, to, cancellationToken);
            case DeleteShareGroupOffsetsRequest offsets:
                return new ShareOffsetsApi(broker, names).DeleteAsync(offsets, to, cancellationToken);
            case ShareFetchRequest fetch:
                return new ShareApi(broker, client, shares).HandleAsync(fetch.Normalized, to, names, cancellationToken);
            case ShareAcknowledgeRequest acknowledge:
                return new ShareApi(broker, client, shares).HandleAsync(acknowledge.Normalized, to, names, cancellationToken);
            case LeaveGroupRequest leave:
                return leave.HandleAsync(to, broker, names, cancellationToken);
            case OffsetCommitRequest commit:
                return commit.HandleAsync(to, broker, client, names, cancellationToken);
            case OffsetFetchRequest positions:
                return positions.HandleAsync(to, broker, names, cancellationToken);
            case OffsetDeleteRequest delete:
                return delete.HandleAsync(to, broker, names, cancellationToken);
            case ListGroupsRequest list:
                return list.HandleAsync(to, broker, names, nodes, cancellationToken);
            case DescribeGroupsRequest describe:
                return describe.HandleAsync(to, broker, names, cancellationToken);
            case DeleteGroupsRequest delete:
                return delete.HandleAsync(to, broker, names, time, cancellationToken);
            case CreateTopicsRequest create:
                return create.HandleAsync(to, broker, names, nodes, cancellationToken);
            case DeleteTopicsRequest delete:
                return delete.HandleAsync(to, broker, names, cancellationToken);
            case DeleteRecordsRequest delete:
                return delete.HandleAsync(to, broker, names, cancellationToken);
            case DescribeLogDirsRequest sizes:
                sizes.Write(to, broker, names, client);
                return default;
            case CreatePartitionsRequest add:
                return add.HandleAsync(to, broker, names, nodes, cancellationToken);
            case DescribeConfigsRequest configs:
                configs.Write(to, broker, names, client, nodes);
                return default;
            case AlterConfigsRequest alter:
                return alter.HandleAsync(to, broker, names, new DynamicBrokerConfigs(broker, client, nodes), cancellationToken);
            case IncrementalAlterConfigsRequest alter:
                return alter.HandleAsync(to, broker, names, new DynamicBrokerConfigs(broker, client, nodes), cancellationToken);
            case ElectLeadersRequest elect:
                return new ElectLeadersApi(broker, client, names).HandleAsync(elect, to, cancellationToken);
            case AlterPartitionReassignmentsRequest alter:
                return new ReassignmentApi(broker, client, names, nodes).AlterAsync(alter, to, cancellationToken);
            case ListPartitionReassignmentsRequest list:
                return new ReassignmentApi(broker, client, names, nodes).ListAsync(list, to, cancellationToken);
            case ListTransactionsRequest list:
                return new TransactionAdminApi(broker, client, names, time).ListAsync(list, to, nodes, cancellationToken);
            case DescribeTransactionsRequest describe:
                return new TransactionAdminApi(broker, client, names, time).DescribeAsync(describe, to, cancellationToken);
            case DescribeAclsRequest
            or CreateAclsRequest
            or DeleteAclsRequest
            or DescribeClientQuotasRequest
            or AlterClientQuotasRequest
            or DescribeUserScramCredentialsRequest
            or AlterUserScramCredentialsRequest:
                return SecurityRequests.HandleAsync(request, to, broker, client, time, cancellationToken);
            case WriteTxnMarkersRequest markers:
                return markers.HandleAsync(to, broker, names, client, cancellationToken);
            case AlterReplicaLogDirsRequest directories:
                return directories.HandleAsync(to, broker, names, client, cancellationToken);
            case DescribeTopicPartitionsRequest describe:
                describe.Write(to, names, nodes);
                return default;
            case DescribeQuorumRequest quorum:
                quorum.Write(to, broker, client, nodes, time);
                return default;
            case ListConfigResourcesRequest list:
                list.Write(to, broker, names, client, nodes);
                return default;
            case DescribeClusterRequest cluster:
                cluster.Write(to, broker, names, nodes);
                return default;
            default:
                throw new GoQueue.Core.InvariantViolationException($"request {request.GetType().Name} has no handler");
        }
    }
}
