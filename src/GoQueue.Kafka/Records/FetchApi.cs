using GoQueue.Core;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Serving;
using GoQueue.Kafka.Topics;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Brokers;
using GoQueue.Metadata.Tenants;
using GoQueue.Metadata.Topics;

namespace GoQueue.Kafka.Records;

internal sealed partial class FetchRequest
{
    public bool IsReadCommitted => Isolation == 1;

    /// <summary>Returns the topics without repeated partitions. As in Kafka, the last entry for a partition applies.</summary>
    public Topic[] DistinctTopics()
    {
        Dictionary<(string? Name, Guid Id, int Index), Partition> last = [];
        foreach (Topic topic in Topics)
        {
            Array.ForEach(topic.Partitions, one => last[(topic.Name, topic.Id, one.Index)] = one);
        }

        return last.Count == Topics.Sum(static topic => topic.Partitions.Length)
            ? Topics
            :
            [
                .. last.GroupBy(static one => (one.Key.Name, one.Key.Id), static one => one.Value)
                    .Select(static topic => new Topic
                    {
                        Name = topic.Key.Name!,
                        Id = topic.Key.Id,
                        Partitions = [.. topic],
                    }),
            ];
    }
}

/// <summary>Handles Fetch requests by returning stored batches unchanged.</summary>
internal sealed class FetchApi(IKafkaBroker broker, IKafkaClient client, ClusterNodes nodes, ReadAhead ahead, TimeProvider time)
{
    private const int LongestWaitMillis = 5 * 60 * 1000;

    /// <summary>The default of Kafka's <c>fetch.max.bytes</c> on the broker.</summary>
    private const int MaxResponseBytes = 55 << 20;

    /// <summary>The wait of a fetch for which the tenant has no memory. It keeps the client from repeating the fetch immediately.</summary>
    private const int ShortestWaitMillis = 50;

    private const int BytesPerWaitingRead = 1 << 10;

    public async ValueTask HandleAsync(FetchRequest request, ResponseWriter to, ClientNames names, CancellationToken cancellationToken)
    {
        if (request.SessionEpoch > 0)
        {
            new FetchResponse { Error = KafkaError.FetchSessionIdNotFound }.Write(to); // the client falls back to full requests
            return;
        }

        // As in Kafka, a throttled fetch gets an empty response at once.
        to.Throttled = await client.CountAsync(QuotaResource.ReadRate, 0, cancellationToken);
        if (to.Throttled > TimeSpan.Zero)
        {
            Write([], to, []);
            return;
        }

        FetchRequest.Topic[] topics = request.DistinctTopics();
        PartitionRead[] reads = Find(request, topics, to.Version, names);
        long bytes = (long)reads.Length * BytesPerWaitingRead;
        int maxWaitMillis = client.TryHoldRequest(bytes, out IDisposable? hold) ? LongestWaitMillis : ShortestWaitMillis;
        try
        {
            await ReadAsync(request, reads, Math.Min(request.WaitMillis, maxWaitMillis), cancellationToken);
            await ahead.BeginAsync(reads.Select(static read => read.PredictNextFetch()).OfType<Broker.Operations.FetchRequest>(), to.Sent);
            to.Throttled = await client.CountAsync(QuotaResource.ReadRate, reads.Sum(static read => (long)read.Length), cancellationToken);
            AuthorizeAgain(topics, names, reads);
            Write(topics, to, reads);
        }
        finally
        {
            hold?.Dispose();
            Array.ForEach(reads, static read => read.Dispose());
        }
    }

    private async ValueTask ReadAsync(FetchRequest request, PartitionRead[] reads, int waitMillis, CancellationToken cancellationToken)
    {
        long began = time.GetTimestamp();
        int maxBytes = Math.Clamp(request.MaxBytes, 0, Math.Min(MaxResponseBytes, client.MaxFetchBytes));
        int length = 0;
        while (true)
        {
            long available = 0;
            foreach (PartitionRead read in reads)
            {
                int before = read.Length;
                await read.ReadAsync(ahead, maxBytes - length, isResponseEmpty: length == 0, cancellationToken);
                length += read.Length - before;
                available += read.Available;
            }

            TimeSpan left = TimeSpan.FromMilliseconds(waitMillis) - time.GetElapsedTime(began);
            if (
                available >= Math.Max(1, Math.Min(request.MinBytes, maxBytes))
                || left <= TimeSpan.Zero
                || broker.Stopping.IsCancellationRequested
                || reads.Any(static read => read.Error != KafkaError.None || read.PreferredReplica is not null)
            )
            {
                return;
            }

            await WaitAsync(Array.FindAll(reads, static read => !read.IsFull), request.IsReadCommitted, left, cancellationToken);
        }
    }

    /// <summary>Resolves all requested partitions, in request order.</summary>
    private PartitionRead[] Find(FetchRequest request, FetchRequest.Topic[] topics, short version, ClientNames names)
    {
        PartitionRead[] reads = new PartitionRead[topics.Sum(static topic => topic.Partitions.Length)];
        int i = 0;
        foreach (FetchRequest.Topic asked in topics)
        {
            KafkaError error = names.Find(asked.Name, asked.Id, AccessActions.Consume, out TopicImage? topic);
            foreach (FetchRequest.Partition one in asked.Partitions)
            {
                reads[i++] = new PartitionRead(
                    request,
                    one,
                    error,
                    error == KafkaError.None ? new TopicPartition(topic!.Id, new PartitionIndex(one.Index)) : default,
                    broker.LocalReplicas
                )
                {
                    Version = version,
                    Epoch =
                        one.Index >= 0 && one.Index < topic?.Partitions.Count ? topic.Partitions[one.Index].LeaderEpoch : LeaderEpoch.None,
                    PreferredReplica = request.Rack.Length > 0 && topic is not null ? ReplicaIn(request.Rack, topic, one.Index) : null,
                };
            }
        }

        return reads;
    }

    /// <summary>On a leader outside the client's rack, returns an in-sync replica in that rack (KIP-392).</summary>
    private int? ReplicaIn(string rack, TopicImage topic, int index)
    {
        if ((uint)index >= (uint)topic.Partitions.Count || topic.Partitions[index].Leader != broker.Self || IsInRack(broker.Self))
        {
            return null;
        }

        NodeList candidates = topic.Partitions[index].InSync.Where(IsInRack);
        return candidates.Count > 0 ? nodes.NumberOf(candidates[index % candidates.Count]) : null;

        bool IsInRack(NodeId node) =>
            broker.Image.TryGetBroker(node, out BrokerImage? one) && one.Rack == rack && one.MayLead && nodes.AddressOf(one) is not null;
    }

    /// <summary>The session can end, or an ACL can change, while the fetch waits.</summary>
    private void AuthorizeAgain(FetchRequest.Topic[] topics, ClientNames names, ReadOnlySpan<PartitionRead> reads)
    {
        bool hasSessionEnded = client.HasSessionEnded;
        foreach (FetchRequest.Topic asked in topics)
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
    private async ValueTask WaitAsync(PartitionRead[] reads, bool isReadCommitted, TimeSpan atMost, CancellationToken cancellationToken)
    {
        using CancellationTokenSource found = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, broker.Stopping);
        Task[] waits =
            reads.Length == 0
                ? [Task.Delay(atMost, time, found.Token)]
                : Array.ConvertAll(reads, read =>
                    isReadCommitted
                        ? broker.Partitions.WaitForMessagesAsync(read.Partition, read.Next, atMost, found.Token).AsTask()
                        : broker.LocalReplicas.WaitForUncommittedAsync(read.Partition, read.Next, atMost, found.Token).AsTask()
                );
        await Task.WhenAny(waits);
        await found.CancelAsync();
        await Task.WhenAll(waits).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellationToken.ThrowIfCancellationRequested();
    }

    private static void Write(FetchRequest.Topic[] requested, ResponseWriter to, PartitionRead[] reads)
    {
        FetchResponse.Topic[] topics = new FetchResponse.Topic[requested.Length];
        int from = 0;
        for (int i = 0; i < topics.Length; i++)
        {
            FetchRequest.Topic asked = requested[i];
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
