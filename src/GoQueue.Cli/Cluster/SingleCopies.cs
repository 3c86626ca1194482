using GoQueue.Cli.Hosting;
using GoQueue.Client;
using GoQueue.Contracts.V1;
using GoQueue.Core;

namespace GoQueue.Cli.Cluster;

/// <summary>Reads the cluster's partitions, and warns about the topics that have only one replica.</summary>
internal static class SingleCopies
{
    private const int PageSize = 10_000;

    /// <param name="node">Restricts the result to the replicas of this node. Null selects all.</param>
    public static async Task<List<PartitionStatus>> ListPartitionsAsync(Session session, GoQueueClusterAdmin admin, string? node)
    {
        List<PartitionStatus> all = [];
        ListPartitionsRequest page = new() { PageSize = PageSize };
        if (node is not null)
        {
            page.Node = node;
        }

        do
        {
            ListPartitionsResponse response = await admin.ListPartitionsAsync(page, session.Cancel);
            all.AddRange(response.Partitions);
            page.PageToken = response.NextPageToken;
        } while (page.PageToken.Length > 0);
        return all;
    }

    public static void Warn(Session session, IEnumerable<PartitionStatus> partitions)
    {
        if (
            SingleCopyText.Of([.. partitions.Where(static one => one.Replicas.Count == 1).Select(static one => one.Topic).Distinct()]) is
            { } text
        )
        {
            session.Notices.Info(text);
        }
    }
}
