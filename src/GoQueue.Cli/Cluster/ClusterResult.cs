using System.Globalization;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Google.Protobuf.Collections;
using GoQueue.Cli.Output;
using GoQueue.Cli.Values;
using GoQueue.Contracts.Json;
using GoQueue.Contracts.V1;
using Enum = System.Enum;

namespace GoQueue.Cli.Cluster;

/// <summary>Formats cluster responses as structured documents and tables.</summary>
internal static class ClusterResult
{
    public static CommandResult Of(GetClusterResponse cluster)
    {
        Quorum quorum = cluster.Quorum ?? new Quorum();
        ResultTable facts = new ResultTable("PROPERTY", "VALUE")
            .Add("cluster", cluster.HasClusterId ? cluster.ClusterId : "not formed yet")
            .Add("controller", cluster.HasController ? cluster.Controller : "unknown")
            .Add("responding node", cluster.Node)
            .Add("brokers", Text(cluster.Brokers))
            .Add("topics", Text(cluster.Topics))
            .Add("partitions", Text(cluster.Partitions))
            .Add("metadata version", Text(cluster.MetadataVersion))
            .Add("format level", Text(cluster.FormatLevel))
            .Add("quorum engine", quorum.Engine.Length > 0 ? quorum.Engine : "builtin")
            .Add("quorum term", Text(quorum.Term))
            .Add("quorum commit index", Text(quorum.CommitIndex))
            .Add("quorum applied index", Text(quorum.AppliedIndex));
        ResultTable members = new ResultList<QuorumMember>(quorum.Members)
            .Column("MEMBER", static member => member.Node)
            .Column("ROLE", static member => Word(member.Role))
            .RightColumn("MATCH", static member => member.HasMatchIndex ? Text(member.MatchIndex) : "-")
            .RightColumn("LAST-CONTACT", static member => member.HasLastContactMs ? $"{Text(member.LastContactMs)} ms" : "-")
            .Column("CAUGHT-UP", static member => member.CaughtUp ? "yes"
                : member.HasLastContactMs ? "no"
                : "unknown")
            .Column("PEER", static member => member.Endpoint)
            .ToTable();
        return new CommandResult(Document(cluster), facts, members);
    }

    public static CommandResult Of(GetClusterHealthResponse health) =>
        new(
            Document(health),
            new ResultTable("PROPERTY", "VALUE")
                .Add("healthy", health.Healthy ? "yes" : "no")
                .Add("controller", health.HasController ? "yes" : "none")
                .Add("fenced brokers", Nodes(health.FencedBrokers) + Since(health.FencedBrokersSinceMs))
                .Add("offline partitions", Text(health.OfflinePartitions) + Since(health.OfflineSinceMs))
                .Add("under min ISR", Text(health.UnderMinInSyncPartitions) + Since(health.UnderMinInSyncSinceMs))
                .Add("under-replicated", Text(health.UnderReplicatedPartitions) + Since(health.UnderReplicatedSinceMs))
                .Add("non-preferred leaders", Text(health.NotPreferredPartitions))
                .Add("reassigning", Text(health.ReassigningPartitions))
                .Add("unclean events (total)", Text(health.UncleanEvents))
                .Add("possible data loss", Text(health.PossibleDataLoss))
        );

    /// <param name="millis">When the problem began; 0 if there is no problem or an older node does not report the time.</param>
    private static string Since(long millis) => millis == 0 ? string.Empty : $", since {InstantText.Format(millis)}";

    public static CommandResult Of(ListBrokersResponse response) =>
        new ResultList<Broker>(response.Brokers)
            .Column("NODE", static broker => broker.Node)
            .Column("STATE", static broker => Word(broker.State) + (broker.Draining ? ",draining" : string.Empty))
            .Column("QUORUM", static broker =>
                (broker.HasQuorumRole ? Word(broker.QuorumRole) : "-") + (broker.Controller ? ",controller" : string.Empty)
            )
            .NumberColumn("REPLICAS", static broker => broker.Replicas)
            .NumberColumn("LEADERS", static broker => broker.Leaders)
            .Column("RACK", static broker => broker.HasRack ? broker.Rack : "-")
            .Column("GRPC", static broker => Endpoint(broker.GrpcEndpoint))
            .Column("HTTP", static broker => Endpoint(broker.HttpEndpoint))
            .Column("PEER", static broker => Endpoint(broker.PeerEndpoint))
            .Column("VERSION", static broker => broker.HasVersion ? broker.Version : "-")
            .Column("DISK-FREE", static broker => broker.HasDiskFreeBytes ? ByteSizeText.Approximate(broker.DiskFreeBytes) : "-")
            .ToResult(Document);

    public static CommandResult Of(IReadOnlyList<PartitionStatus> partitions) =>
        new ResultList<PartitionStatus>(partitions)
            .Column("TOPIC", static partition => partition.Topic)
            .NumberColumn("PARTITION", static partition => partition.Partition)
            .Column("LEADER", static partition => partition.HasLeader ? partition.Leader : "none")
            .NumberColumn("EPOCH", static partition => partition.LeaderEpoch)
            .Column("REPLICAS", static partition => Nodes(partition.Replicas))
            .Column("IN-SYNC", static partition => Nodes(partition.InSync))
            .Column("ELIGIBLE", static partition => Nodes(partition.EligibleLeaders))
            .Column("STATE", StateOf)
            .ToResult(Document);

    public static CommandResult Of(ListEventsResponse response) =>
        new ResultList<ClusterEvent>(response.Events)
            .NumberColumn("VERSION", static happened => happened.Version)
            .Column("KIND", static happened => Word(happened.Kind))
            .Column("TOPIC", static happened => happened.Topic)
            .NumberColumn("PARTITION", static happened => happened.Partition)
            .Column("LEADER", static happened => happened.Leader)
            .Column("PREVIOUS-LEADER", static happened => happened.HasBefore ? happened.Before : "-")
            .NumberColumn("EPOCH", static happened => happened.LeaderEpoch)
            .Column("AT-RISK", static happened =>
                happened.HasFirstOffsetAtRisk ? $"[{Text(happened.FirstOffsetAtRisk)},{Text(happened.EndOffsetAtRisk)})" : "unknown"
            )
            .ToResult(Document);

    public static CommandResult Of(PlanReassignmentResponse plan) =>
        new ResultList<ReplicaMove>(plan.Moves)
            .Column("TOPIC", static move => move.Topic)
            .NumberColumn("PARTITION", static move => move.Partition)
            .Column("FROM", static move => Nodes(move.From))
            .Column("TO", static move => Nodes(move.To))
            .ToResult(Document(plan));

    public static CommandResult Of(Reassignment reassignment)
    {
        ResultTable facts = new ResultTable("PROPERTY", "VALUE")
            .Add(
                "completed",
                reassignment.Total == 0 ? "no partitions to reassign" : $"{Text(reassignment.Done)} of {Text(reassignment.Total)}"
            )
            .Add(
                "throttle per broker",
                reassignment.BytesPerSecond == 0 ? "none" : $"{ByteSizeText.Format(reassignment.BytesPerSecond)}/s"
            );
        if (reassignment.Moving.Count == 0)
        {
            return new CommandResult(Document(reassignment), facts);
        }

        facts.Add(
            "remaining",
            reassignment.HasBytesLeft ? $"about {ByteSizeText.Approximate(reassignment.BytesLeft)}" : "unknown (not reported by a leader)"
        );
        facts.Add(
            "time remaining",
            reassignment.HasSecondsLeft ? $"about {DurationText.Format(TimeSpan.FromSeconds(reassignment.SecondsLeft))}" : "unknown"
        );

        ResultTable moving = new ResultList<MovingPartition>(reassignment.Moving)
            .Column("TOPIC", static partition => partition.Topic)
            .NumberColumn("PARTITION", static partition => partition.Partition)
            .Column("TARGET", static partition => Nodes(partition.Target))
            .Column("ADDING", static partition => Nodes(partition.Adding))
            .Column("CAUGHT-UP", static partition => Nodes(partition.CaughtUp))
            .RightColumn("REMAINING", Left)
            .Column("REMOVING", static partition => Nodes(partition.Removing))
            .ToTable();
        return new CommandResult(Document(reassignment), facts, moving);
    }

    private static string Left(MovingPartition partition) =>
        partition.Arriving.Count > 0 ? ByteSizeText.Approximate(partition.Arriving.Sum(replica => replica.BytesLeft))
        : partition.Adding.Count == partition.CaughtUp.Count ? "-"
        : "unknown";

    public static JsonNode Document(IMessage message) => JsonNode.Parse(MessageJson.ToText(message))!;

    private static string StateOf(PartitionStatus partition)
    {
        List<string> states = [];
        if (!partition.HasLeader)
        {
            states.Add(partition.HasLastKnownLeader ? $"offline (last leader {partition.LastKnownLeader})" : "offline");
        }

        if (partition.UnderMinInSync)
        {
            states.Add("under min ISR");
        }
        else if (partition.UnderReplicated)
        {
            states.Add("under-replicated");
        }

        if (partition.Adding.Count + partition.Removing.Count > 0)
        {
            states.Add("reassigning");
        }

        return states.Count == 0 ? "ok" : string.Join(", ", states);
    }

    private static string Nodes(RepeatedField<string> nodes) => nodes.Count == 0 ? "-" : string.Join(',', nodes);

    private static string Endpoint(string endpoint) => endpoint.Length == 0 ? "-" : endpoint;

    private static string Word<T>(T value)
        where T : struct, Enum =>
        string.Concat(
            value.ToString().Select((c, i) => char.IsUpper(c) && i > 0 ? $"-{char.ToLowerInvariant(c)}" : $"{char.ToLowerInvariant(c)}")
        );

    private static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);
}
