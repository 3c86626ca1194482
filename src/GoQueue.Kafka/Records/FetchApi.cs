using GoQueue.Core;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Serving;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Tenants;
using GoQueue.Metadata.Topics;

namespace GoQueue.Kafka.Records;

/// <summary>Handles Fetch requests by returning stored batches unchanged.</summary>
internal sealed class FetchApi(IKafkaBroker broker, IKafkaClient client, ReadAhead ahead, TimeProvider time)
{
    private const byte CommittedOnly = 1;
    private const int LongestWaitMillis = 5 * 60 * 1000;

    public async ValueTask HandleAsync(FetchRequest request, ResponseWriter to, ClientNames names, CancellationToken gone)
    {
        PartitionRead[] reads = Find(request, names);
        try
        {
            await ReadAsync(request, reads, gone);
            await ahead.BeginAsync(
                reads.Select(read => read.PredictNextFetch(request.Isolation == CommittedOnly)).OfType<Broker.Operations.FetchRequest>(),
                to.Sent
            );
            to.Throttled = await client.CountAsync(QuotaResource.ReadRate, reads.Sum(static read => (long)read.Length), gone);
            AuthorizeAgain(request, names, reads);
            Write(request, to, reads);
        }
        finally
        {
            Array.ForEach(reads, static read => read.Dispose());
        }
    }

    private async ValueTask ReadAsync(FetchRequest request, PartitionRead[] reads, CancellationToken gone)
    {
        long began = time.GetTimestamp();
        int maxBytes = Math.Max(0, request.MaxBytes);
        int length = 0;
        while (true)
        {
            long available = 0;
            foreach (PartitionRead read in reads)
            {
                int before = read.Length;
                await read.ReadAsync(ahead, maxBytes - length, isResponseEmpty: length == 0, request.Isolation == CommittedOnly, gone);
                length += read.Length - before;
                available += read.Available;
            }

            TimeSpan left = TimeSpan.FromMilliseconds(Math.Min(request.WaitMillis, LongestWaitMillis)) - time.GetElapsedTime(began);
            if (
                available >= Math.Max(1, Math.Min(request.MinBytes, maxBytes))
                || left <= TimeSpan.Zero
                || broker.Stopping.IsCancellationRequested
                || reads.Any(static read => read.Error != KafkaError.None)
            )
            {
                return;
            }

            await WaitAsync(Array.FindAll(reads, static read => !read.IsFull), left, gone);
        }
    }

    /// <summary>Resolves all requested partitions, in request order.</summary>
    private static PartitionRead[] Find(FetchRequest request, ClientNames names)
    {
        PartitionRead[] reads = new PartitionRead[request.Topics.Sum(static topic => topic.Partitions.Length)];
        int i = 0;
        foreach (FetchRequest.Topic asked in request.Topics)
        {
            KafkaError error = names.Find(asked.Name, asked.Id, AccessActions.Consume, out TopicImage? topic);
            foreach (FetchRequest.Partition one in asked.Partitions)
            {
                reads[i++] = new PartitionRead(
                    one,
                    error,
                    error == KafkaError.None ? new TopicPartition(topic!.Id, new PartitionIndex(one.Index)) : default
                );
            }
        }

        return reads;
    }

    /// <summary>The session can end, or an ACL can change, while the fetch waits.</summary>
    private void AuthorizeAgain(FetchRequest request, ClientNames names, ReadOnlySpan<PartitionRead> reads)
    {
        bool hasSessionEnded = client.HasSessionEnded;
        foreach (FetchRequest.Topic asked in request.Topics)
        {
            KafkaError? error = null;
            foreach (PartitionRead read in reads[..asked.Partitions.Length])
            {
                if (read.Length == 0)
                {
                    continue;
                }

                error ??= names.Find(asked.Name, asked.Id, AccessActions.Consume, out _);
                if (hasSessionEnded || error != KafkaError.None)
                {
                    read.Discard(error.Value);
                }
            }

            reads = reads[asked.Partitions.Length..];
        }
    }

    /// <summary>Waits until any of the partitions may have new messages.</summary>
    private async ValueTask WaitAsync(PartitionRead[] reads, TimeSpan atMost, CancellationToken gone)
    {
        using CancellationTokenSource found = CancellationTokenSource.CreateLinkedTokenSource(gone, broker.Stopping);
        Task[] waits =
            reads.Length == 0
                ? [Task.Delay(atMost, time, found.Token)]
                : Array.ConvertAll(reads, read =>
                    broker.Partitions.WaitForMessagesAsync(read.Partition, read.Next, atMost, found.Token).AsTask()
                );
        await Task.WhenAny(waits);
        await found.CancelAsync();
        await Task.WhenAll(waits).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        gone.ThrowIfCancellationRequested();
    }

    private static void Write(FetchRequest request, ResponseWriter to, PartitionRead[] reads)
    {
        FetchResponse.Topic[] topics = new FetchResponse.Topic[request.Topics.Length];
        int from = 0;
        for (int i = 0; i < topics.Length; i++)
        {
            FetchRequest.Topic asked = request.Topics[i];
            topics[i] = new FetchResponse.Topic
            {
                Name = asked.Name,
                Id = asked.Id,
                Partitions = Array.ConvertAll(reads[from..(from += asked.Partitions.Length)], static read => read.ToResponse()),
            };
        }

        // no fetch session: the client sends a full request each time
        new FetchResponse { ThrottleMillis = to.ThrottleMillis, Topics = topics }.Write(to);
    }
}
