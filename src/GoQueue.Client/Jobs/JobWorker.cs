namespace GoQueue.Client;

/// <summary>Runs one consumer for each job queue. The consumers share the concurrency, and divide the prefetch limits.</summary>
internal static class JobWorker
{
    private const int MinPrefetchBytes = 64 << 10;

    public static async Task RunAsync(
        GoQueueClient client,
        JobWorkerOptions options,
        Func<GroupMessage, CancellationToken, Task> handler,
        CancellationToken stop
    )
    {
        string[] queues = [.. options.Queues.Distinct()];
        if (queues.Length == 0 || Array.Exists(queues, static queue => queue.Contains('*', StringComparison.Ordinal)))
        {
            throw new ArgumentException($"{nameof(options.Queues)} is empty or contains a pattern", nameof(options));
        }

        SharedConcurrency shared = new(options.Concurrency);
        using CancellationTokenSource stopping = CancellationTokenSource.CreateLinkedTokenSource(stop);
        await Task.WhenAll(queues.Select(ServeAsync)).ConfigureAwait(false);

        async Task ServeAsync(string queue)
        {
            try
            {
                GoQueueGroupConsumer consumer = client.CreateGroupConsumer(OptionsOf(queue));
                await using (consumer.ConfigureAwait(false))
                {
                    await consumer.RunAsync(handler, stopping.Token).ConfigureAwait(false);
                }
            }
            finally
            {
                await stopping.CancelAsync().ConfigureAwait(false);
            }
        }

        GroupConsumerOptions OptionsOf(string queue)
        {
            GroupConsumerOptions consumer = new()
            {
                Group = queue,
                Topics = [queue],
                Concurrency = shared.Limit,
                SharedConcurrency = shared,
            };
            consumer = consumer with
            {
                PrefetchMessages = Math.Max(1, consumer.PrefetchMessages / queues.Length),
                PrefetchBytes = Math.Max(MinPrefetchBytes, consumer.PrefetchBytes / queues.Length),
            };
            return options.ConfigureConsumer?.Invoke(consumer) ?? consumer;
        }
    }
}
