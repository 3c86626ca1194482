using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;
using GoQueue.Cli.Values;
using GoQueue.Client;

namespace GoQueue.Cli.Transactions;

/// <summary>
/// An open transaction hides all later messages of its partitions, including the acknowledged messages of other producers. A command that
/// reads a topic to its end therefore waits for the transaction or prints a warning.
/// </summary>
internal static class OpenTransactions
{
    private const int MaxConcurrentRequests = 32;
    private const int MaxListed = 5;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>A warning if open transactions hide messages now, otherwise null. Errors are left to the read itself.</summary>
    /// <param name="partitions">Null for all.</param>
    public static async Task<string?> FindWarningAsync(
        GoQueueClient client,
        string topic,
        IReadOnlyList<int>? partitions,
        CancellationToken cancel
    )
    {
        try
        {
            partitions ??= [.. (await client.Admin.DescribeTopicAsync(topic, cancel)).Partitions.Select(static one => one.Index)];
            List<(int Partition, PartitionOffsets Offsets)> blocked = await FindBlockedAsync(client, topic, partitions, cancel);
            return blocked.Count == 0
                ? null
                : $"goqueue: warning: the result is incomplete: {await DescribeAsync(client, topic, blocked, cancel)}; "
                    + $"up to {blocked.Sum(static one => one.Offsets.HighWatermark - one.Offsets.LastStable)} messages are hidden";
        }
        catch (Exception failure) when (failure is GoQueueException or OperationCanceledException)
        {
            return null;
        }
    }

    /// <summary>Prints the result of <see cref="FindWarningAsync"/>.</summary>
    public static async Task WarnAsync(Session session, Task<string?> warning)
    {
        if (await warning is { } text)
        {
            session.Notices.Info(text);
        }
    }

    /// <summary>Waits until every message that the topic holds now is readable or aborted. Later transactions are not waited for.</summary>
    /// <exception cref="CommandFailure">A transaction is still open after <paramref name="timeout"/>.</exception>
    public static async Task WaitAsync(
        GoQueueClient client,
        TopicDescription topic,
        TimeSpan timeout,
        Action<string> say,
        TimeProvider time,
        CancellationToken cancel
    )
    {
        long started = time.GetTimestamp();
        List<(int Partition, PartitionOffsets Offsets)> blocked = await FindBlockedAsync(
            client,
            topic.Name,
            topic.Partitions.Select(static one => one.Index),
            cancel
        );
        Dictionary<int, long> ends = blocked.ToDictionary(static one => one.Partition, static one => one.Offsets.HighWatermark);
        if (blocked.Count > 0 && timeout > TimeSpan.Zero)
        {
            say($"waiting up to {DurationText.Format(timeout)}: {await DescribeAsync(client, topic.Name, blocked, cancel)}");
        }

        while (blocked.Count > 0)
        {
            if (time.GetElapsedTime(started) >= timeout)
            {
                throw CommandFailure.Refused(
                    $"the snapshot would be incomplete: {await DescribeAsync(client, topic.Name, blocked, cancel)}",
                    "retry with a longer --transaction-wait, or abort the transaction with `goqueue txn abort`"
                );
            }

            await Task.Delay(PollInterval, time, cancel);
            blocked = await FindBlockedAsync(client, topic.Name, blocked.Select(static one => one.Partition), cancel);
            blocked.RemoveAll(one => one.Offsets.LastStable >= ends[one.Partition]);
        }
    }

    private static async Task<List<(int Partition, PartitionOffsets Offsets)>> FindBlockedAsync(
        GoQueueClient client,
        string topic,
        IEnumerable<int> partitions,
        CancellationToken cancel
    )
    {
        List<(int Partition, PartitionOffsets Offsets)> all = [];
        foreach (int[] some in partitions.Chunk(MaxConcurrentRequests))
        {
            all.AddRange(some.Zip(await Task.WhenAll(some.Select(one => client.Admin.GetOffsetsAsync(topic, one, null, cancel)))));
        }

        return all.FindAll(static one => one.Offsets.LastStable < one.Offsets.HighWatermark);
    }

    private static async Task<string> DescribeAsync(
        GoQueueClient client,
        string topic,
        List<(int Partition, PartitionOffsets Offsets)> blocked,
        CancellationToken cancel
    )
    {
        string[] ids = [];
        try
        {
            ids =
            [
                .. (await client.Transactions.ListAsync(cancel))
                    .Where(open =>
                        open.Partitions.Any(one => one.Topic == topic && blocked.Exists(held => held.Partition == one.Partition))
                    )
                    .Select(static open => $"'{open.TransactionalId}'"),
            ];
        }
        catch (GoQueueException)
        {
            // The caller may lack the permission to list transactions.
        }

        string subject = ids.Length switch
        {
            0 => "an open transaction blocks",
            1 => $"the open transaction {ids[0]} blocks",
            _ => $"the open transactions {List(ids)} block",
        };
        return $"{subject} {List([.. blocked.Select(one => $"{topic}/{one.Partition} from offset {one.Offsets.LastStable}")])}";
    }

    private static string List(string[] items) =>
        string.Join(", ", items.Take(MaxListed)) + (items.Length > MaxListed ? $" and {items.Length - MaxListed} more" : string.Empty);
}
