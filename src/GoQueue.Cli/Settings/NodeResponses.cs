using GoQueue.Cli.Hosting;
using GoQueue.Client;

namespace GoQueue.Cli.Settings;

/// <summary>Helpers for per-node responses, some of which may be missing.</summary>
internal static class NodeResponses
{
    /// <summary>Reports the nodes that did not respond, and why. Returns true if there are any.</summary>
    public static bool ReportUnresponsive<T>(this IReadOnlyList<NodeAnswer<T>> responses, Session session)
        where T : class
    {
        foreach (NodeAnswer<T> silent in responses.Where(static response => response.Answer is null))
        {
            session.Notices.Info($"node {silent.Node} did not respond: {silent.Failure?.Detail}");
        }

        return responses.Any(static reply => reply.Answer is null);
    }
}
