using GoQueue.Core;
using GoQueue.Kafka.Protocol;

namespace GoQueue.Kafka.Topics;

/// <summary>Translates the broker IDs of manual replica assignments. All errors have the code InvalidArgument.</summary>
internal static class ReplicaAssignments
{
    public static Result<NodeList> Resolve(int[] brokerIds, ClusterNodes nodes)
    {
        NodeList replicas = NodeList.Empty;
        foreach (int id in brokerIds)
        {
            if (nodes.Find(id) is not { } node)
            {
                return new Error(ErrorCode.InvalidArgument, $"broker {id} is not registered");
            }

            if (replicas.Contains(node))
            {
                return new Error(ErrorCode.InvalidArgument, $"broker {id} appears twice in one replica list");
            }

            replicas = replicas.With(node);
        }

        return replicas.Count > 0 ? replicas : new Error(ErrorCode.InvalidArgument, "a replica list is empty");
    }

    public static Result<List<NodeList>> Resolve(IEnumerable<int[]> partitions, ClusterNodes nodes)
    {
        List<NodeList> assignment = [];
        foreach (int[] brokerIds in partitions)
        {
            if (!Resolve(brokerIds, nodes).TryGet(out NodeList? replicas, out Error error))
            {
                return error;
            }

            assignment.Add(replicas);
        }

        return assignment;
    }

    /// <summary>Returns the replica lists in partition order. A client may send them in any order.</summary>
    public static Result<List<NodeList>> Resolve(CreateTopicsRequest.Placement[] placements, ClusterNodes nodes)
    {
        CreateTopicsRequest.Placement[] sorted = [.. placements.OrderBy(static placement => placement.Partition)];
        return sorted.Select(static placement => placement.Partition).SequenceEqual(Enumerable.Range(0, sorted.Length))
            ? Resolve(sorted.Select(static placement => placement.Nodes), nodes)
            : new Error(ErrorCode.InvalidArgument, $"the assignment must list each partition from 0 to {sorted.Length - 1} once");
    }

    /// <summary>Maps the error of a request that contains a manual assignment.</summary>
    public static KafkaError ToAssignmentError(this ErrorCode code) =>
        code is ErrorCode.InvalidArgument or ErrorCode.UnknownNode ? KafkaError.InvalidReplicaAssignment : code.ToAdminError();
}
