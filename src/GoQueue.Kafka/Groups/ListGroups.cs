using System.Text;
using GoQueue.Core;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Serving;
using GoQueue.Kafka.Topics;
using GoQueue.Metadata.Groups;

namespace GoQueue.Kafka.Groups;

/// <remarks>Tools query every node and merge the results, so each group is listed by exactly one node.</remarks>
internal sealed partial class ListGroupsRequest
{
    public async ValueTask HandleAsync(
        ResponseWriter to,
        IKafkaBroker broker,
        ClientNames names,
        ClusterNodes nodes,
        CancellationToken cancellationToken
    )
    {
        Error? stale = await broker.Offsets.CatchUpAsync(cancellationToken);
        IEnumerable<ListGroupsResponse.Group> groups = broker
            .Image.Groups.Where(group =>
                IsMine(group.Name, nodes) && names.IsGroupVisible(group.Name) && !RedriveGroups.IsHidden(broker.Image, group.Name)
            )
            .Select(group => new ListGroupsResponse.Group
            {
                Name = names.ToGroupId(group.Name),
                ProtocolType = GroupStates.ProtocolTypeOf(group),
                State = GroupStates.StateOf(group),
                Type = GroupStates.TypeOf(group),
            })
            .Where(group => Selects(States, group.State) && Selects(Types, group.Type));
        new ListGroupsResponse
        {
            Error = stale is null ? KafkaError.None : KafkaError.CoordinatorNotAvailable,
            Groups = stale is null ? [.. groups] : [],
        }.Write(to);
    }

    private static bool Selects(string[] filter, string value) =>
        filter.Length == 0 || filter.Contains(value, StringComparer.OrdinalIgnoreCase);

    private static bool IsMine(string group, ClusterNodes nodes)
    {
        IReadOnlyList<ReachableNode> reachable = nodes.Reachable();
        return reachable.Count == 0
            || reachable[(int)(Murmur3.Hash(Encoding.UTF8.GetBytes(group)) % reachable.Count)].Number == nodes.Self()?.Number;
    }
}
