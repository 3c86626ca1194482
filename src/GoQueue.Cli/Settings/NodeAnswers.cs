using GoQueue.Cli.Hosting;
using GoQueue.Client;

namespace GoQueue.Cli.Settings;

/// <summary>Helpers for per-node responses, some of which may be missing.</summary>
internal static class NodeAnswers
{
    /// <summary>Reports the nodes that did not respond, and why. Returns true if there are any.</summary>
    public static bool NameSilent<T>(this IReadOnlyList<NodeAnswer<T>> answers, Session session)
        where T : class
    {
        foreach (NodeAnswer<T> silent in answers.Where(static answer => answer.Answer is null))
        {
            session.Notices.Say($"node {silent.Node} did not respond: {silent.Failure?.Detail}");
        }

        return answers.Any(static answer => answer.Answer is null);
    }
}
