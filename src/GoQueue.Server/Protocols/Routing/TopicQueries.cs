using GoQueue.Core;
using GoQueue.Metadata.Topics;

namespace GoQueue.Server.Protocols.Routing;

/// <summary>Queries the leaders of many topics concurrently. Sequential queries would take seconds for 10,000 topics.</summary>
internal static class TopicQueries
{
    private const int MaxConcurrency = 16;

    /// <summary>Returns the results in topic order, or the error of the first topic that failed. Omits a topic that was just deleted.</summary>
    public static async ValueTask<Result<(TopicImage Topic, T Answer)[]>> QueryAllAsync<T>(
        this IReadOnlyList<TopicImage> topics,
        Func<TopicImage, CancellationToken, ValueTask<Result<T>>> ask,
        CancellationToken cancellationToken
    )
    {
        Result<T>[] responses = new Result<T>[topics.Count];
        await Parallel.ForAsync(
            0,
            topics.Count,
            new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrency, CancellationToken = cancellationToken },
            async (i, token) => responses[i] = await ask(topics[i], token)
        );
        return
            Array.FindIndex(responses, static response => response.Error.Code is not (ErrorCode.None or ErrorCode.UnknownTopic))
                is >= 0
                    and int failed
            ? responses[failed].Error
            : topics.Zip(responses).Where(static one => one.Second.IsOk).Select(static one => (one.First, one.Second.Value)).ToArray();
    }
}
