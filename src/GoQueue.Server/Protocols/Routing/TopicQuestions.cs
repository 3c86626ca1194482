using GoQueue.Core;
using GoQueue.Metadata.Topics;

namespace GoQueue.Server.Protocols.Routing;

/// <summary>Questions to the leaders of many topics, side by side: one after the other, ten thousand take seconds.</summary>
internal static class TopicQuestions
{
    private const int AtOnce = 16;

    /// <summary>Answers in the order of the topics. Codes: those of the first that did not answer.</summary>
    public static async ValueTask<Result<(TopicImage Topic, T Answer)[]>> AskAllAsync<T>(this IReadOnlyList<TopicImage> topics, Func<TopicImage, CancellationToken, ValueTask<Result<T>>> ask, CancellationToken cancellationToken)
    {
        Result<T>[] answers = new Result<T>[topics.Count];
        await Parallel.ForAsync(0, topics.Count, new ParallelOptions { MaxDegreeOfParallelism = AtOnce, CancellationToken = cancellationToken }, async (i, token) => answers[i] = await ask(topics[i], token));
        return Array.FindIndex(answers, static answer => !answer.IsOk) is >= 0 and int failed ? answers[failed].Error : answers.Select((answer, i) => (topics[i], answer.Value)).ToArray();
    }
}
