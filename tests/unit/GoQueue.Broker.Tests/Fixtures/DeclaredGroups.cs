using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.Metadata.Groups;

namespace GoQueue.Broker.Tests.Fixtures;

/// <summary>Shortcuts for tests of the group <c>billing</c>, which reads the topic <c>orders</c>.</summary>
internal static class DeclaredGroups
{
    public static readonly GroupSettings OfOrders = new() { Topics = ["orders"] };

    public static async Task<GroupImage> DeclareAsync(
        this IGroupAdminRequests admin,
        GroupSettings settings,
        GroupStart start = GroupStart.Earliest,
        GroupOrder? order = null,
        string name = "billing"
    )
    {
        Result<GroupImage> declared = await admin.DeclareAsync(
            new DeclareGroupRequest(name, DeclareMode.CreateOrUpdate, _ => settings) { Start = start, Order = order },
            CancellationToken.None
        );
        Assert.True(declared.IsOk, declared.Error.ToString());
        return declared.Value;
    }

    public static async Task<string> PollValuesAsync(this Worker worker) =>
        string.Join(' ', (await worker.PollAsync()).Select(static message => message.Value).Order(StringComparer.Ordinal));

    public static async Task<GroupPartition> PositionOfAsync(this IGroupRequests groups, string name = "billing") =>
        Assert.Single((await groups.DescribeAsync(name, CancellationToken.None)).Value.Partitions);
}
