using GoQueue.Cli.Hosting;
using GoQueue.Client;

namespace GoQueue.Cli.Settings;

/// <summary>Answers of many nodes, of which some may be missing.</summary>
internal static class NodeAnswers
{
    /// <summary>Says which nodes did not answer, and why; true when there are any.</summary>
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
