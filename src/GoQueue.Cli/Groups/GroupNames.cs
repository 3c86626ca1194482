using GoQueue.Client;
using GoQueue.Core;

namespace GoQueue.Cli.Groups;

internal static class GroupNames
{
    /// <summary>
    /// Lists the groups, including the unlisted ones that record which messages of the given dead-letter topics were redriven.
    /// </summary>
    public static async Task<IEnumerable<string>> ListAsync(GoQueueClient client, IEnumerable<string> topics, CancellationToken cancel)
    {
        SortedSet<string> names = new((await client.Groups.ListAsync(cancel)).Select(static group => group.Name), StringComparer.Ordinal);
        foreach (string topic in topics.Where(topic => topic.EndsWith(".dlq", StringComparison.Ordinal) && !names.Contains(topic)))
        {
            try
            {
                await client.Groups.DescribeAsync(topic, cancel);
                names.Add(topic);
            }
            catch (GoQueueException missing)
                when (missing.Code is ErrorCode.UnknownGroup or ErrorCode.InvalidGroupName or ErrorCode.PermissionDenied)
            {
                // Nothing was redriven, or the user may not see the group.
            }
        }

        return names;
    }
}
