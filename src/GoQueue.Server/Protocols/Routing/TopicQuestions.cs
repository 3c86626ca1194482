using GoQueue.Core;
using GoQueue.Metadata.Topics;

namespace GoQueue.Server.Protocols.Routing;

/// <summary>Queries the leaders of many topics concurrently. Sequential queries would take seconds for 10,000 topics.</summary>
internal static class TopicQuestions
{
    private const int AtOnce = 16;

    /// <summary>Returns the results in topic order, or the error of the first topic that failed.</summary>
    public static async ValueTask<Result<(TopicImage Topic, T Answer)[]>> AskAllAsync<T>(this IReadOnlyList<TopicImage> topics, Func<TopicImage, CancellationToken, ValueTask<Result<T>>> ask, CancellationToken cancellationToken)
    {
        Result<T>[] answers = new Result<T>[topics.Count];
        await Parallel.ForAsync(0, topics.Count, new ParallelOptions { MaxDegreeOfParallelism = AtOnce, CancellationToken = cancellationToken }, async (i, token) => answers[i] = await ask(topics[i], token));
        return Array.FindIndex(answers, static answer => !answer.IsOk) is >= 0 and int failed ? answers[failed].Error : answers.Select((answer, i) => (topics[i], answer.Value)).ToArray();
    }
}
