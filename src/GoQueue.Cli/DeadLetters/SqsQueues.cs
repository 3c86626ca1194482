using GoQueue.Client;
using GoQueue.Core;

namespace GoQueue.Cli.DeadLetters;

/// <summary>Finds SQS queues through their groups.</summary>
internal static class SqsQueues
{
    private const string GroupSuffix = ".sqs";
    private const int MaxConcurrency = 16;

    /// <summary>Returns the group of a queue; null if the topic is not a queue, or the user may not describe its group.</summary>
    public static async Task<ConsumerGroupDescription?> FindAsync(GoQueueClient client, string topic, CancellationToken cancellationToken)
    {
        try
        {
            ConsumerGroupDescription group = await client.Groups.DescribeAsync(topic + GroupSuffix, cancellationToken);
            return group.Settings is { SqsQueue: true } ? group : null;
        }
        catch (GoQueueException failure)
            when (failure.Code is ErrorCode.UnknownGroup or ErrorCode.InvalidGroupName or ErrorCode.PermissionDenied)
        {
            return null;
        }
    }

    /// <summary>Returns the positions of the dead-letter queues, by topic.</summary>
    public static async Task<ILookup<string, ConsumerGroupPosition>> CountDeadLettersAsync(
        GoQueueClient client,
        CancellationToken cancellationToken
    )
    {
        IEnumerable<string> topics = (await client.Groups.ListAsync(GroupSuffix, cancellationToken))
            .Where(static group => group.Name.EndsWith(GroupSuffix, StringComparison.Ordinal))
            .Select(static group => group.Name[..^GroupSuffix.Length]);
        List<ConsumerGroupDescription?> queues = [];
        foreach (string[] chunk in topics.Chunk(MaxConcurrency))
        {
            queues.AddRange(await Task.WhenAll(chunk.Select(topic => FindAsync(client, topic, cancellationToken))));
        }

        HashSet<string?> targets = [.. queues.Select(static queue => queue?.Settings?.DeadLetterTopic)];
        return queues
            .SelectMany(static queue => queue?.Positions ?? [])
            .Where(position => targets.Contains(position.Partition.Topic))
            .ToLookup(static position => position.Partition.Topic, StringComparer.Ordinal);
    }
}
