using System.Text;
using GoQueue.Broker.Groups;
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
        CancellationToken gone
    )
    {
        Result<IReadOnlyList<GroupSummary>> all = await broker.Groups.ListAsync(gone);
        IEnumerable<GroupSummary> mine = all.IsOk
            ? all.Value.Where(group => IsMine(group.Group, nodes) && names.IsGroupVisible(group.Group) && IsAskedFor(group))
            : [];
        new ListGroupsResponse
        {
            Error = all.Error.Code.ToGroupError(),
            Groups =
            [
                .. mine.Select(group => new ListGroupsResponse.Group
                {
                    Name = names.ToExternal(group.Group),
                    ProtocolType = MemberProfiles.ProtocolTypeOf(
                        broker.Image.TryGetGroup(group.Group, out GroupImage? image) && image.Members is [{ } oldest, ..]
                            ? oldest.Profile
                            : null
                    ),
                    State = StateOf(group.State),
                    Type = TypeOf(group),
                }),
            ],
        }.Write(to);
    }

    public static string StateOf(GroupState state) =>
        state switch
        {
            GroupState.Empty => "Empty",
            GroupState.Rebalancing => "PreparingRebalance",
            _ => "Stable",
        };

    private static string TypeOf(GroupSummary group) => group.Type == GroupType.Shared ? "share" : "classic";

    private bool IsAskedFor(GroupSummary group) =>
        (States.Length == 0 || States.Contains(StateOf(group.State)))
        && (Types.Length == 0 || Types.Contains(TypeOf(group), StringComparer.OrdinalIgnoreCase));

    private static bool IsMine(string group, ClusterNodes nodes)
    {
        IReadOnlyList<ReachableNode> reachable = nodes.Reachable();
        return reachable.Count == 0
            || reachable[(int)(Murmur3.Hash(Encoding.UTF8.GetBytes(group)) % reachable.Count)].Number == nodes.Self()?.Number;
    }
}
