using GoQueue.Chaos.Nemesis;
using GoQueue.Chaos.Workloads;
using GoQueue.Client;
using GoQueue.Harness;
using GoQueue.Harness.Clusters;
using GoQueue.Harness.Verification;
using GoQueue.History.Bodies;
using GoQueue.History.Events;
using GoQueue.History.Format;

namespace GoQueue.Chaos.Runs;

/// <summary>
/// Reads every partition in full from each replica, using rack-aware consumers (each node has its own rack). After the nodes have stopped,
/// it also parses each replica's files with an independent reader.
/// </summary>
internal sealed class FinalReads(TestBed bed, WorkloadPlan plan, IHistoryRecorder recorder)
{
    private const int RecordsInAnEvent = 2_000;
    private const int Repeats = 20;
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(60);

    private readonly List<Log> logs = [];

    /// <summary>The number of batches of all replicas, including evicted ones.</summary>
    public long Batches { get; private set; }

    public long EvictedBatches { get; private set; }

    /// <summary>The number of messages that each replica has served, and the offsets that its log spans.</summary>
    public IEnumerable<(string Node, int Messages, long Offsets)> Sizes =>
        logs.Select(static log => (log.Node, log.Records.Count, log.End - log.Start));

    /// <summary>For a queue of the FIFO fan-out: the messages of each replica, named as in the first queue.</summary>
    public IEnumerable<(string Replica, List<MessageId?> Messages)> Orders =>
        logs.Where(_ => IsOrderedCopy).Select(log => ($"{plan.Topic} on {log.Node}", log.Order));

    private bool IsOrderedCopy => plan is { IsFifo: true, Part: not null };

    /// <summary>The records of one partition as read from one replica.</summary>
    private sealed record Log(string Node, int Partition, List<HistoryRecord> Records)
    {
        public List<MessageId?> Order { get; } = [];

        public long Start { get; set; }

        public long End { get; set; }
    }

    /// <summary>Reads from every replica through the client API. Returns the error, if any.</summary>
    public async Task<string?> ReadAsync(CancellationToken cancellationToken)
    {
        TopicView topic = await bed.Cluster.TopicAsync(plan.Topic, cancellationToken);
        string? unread = null;
        foreach (string node in topic.Partitions.SelectMany(partition => partition.Replicas).Distinct().Order(StringComparer.Ordinal))
        {
            unread ??= await ReadAsync(
                node,
                [.. topic.Partitions.Where(partition => partition.Replicas.Contains(node)).Select(partition => partition.Partition)],
                cancellationToken
            );
        }

        // Brokers keep writing internal records, so reread any replica that ended before the others.
        Dictionary<int, long> ends = logs.GroupBy(static log => log.Partition)
            .ToDictionary(static all => all.Key, static all => all.Max(static log => log.End));
        for (int i = 0; i < Repeats && unread is null && logs.Exists(log => log.End < ends[log.Partition]); i++)
        {
            Log behind = logs.First(log => log.End < ends[log.Partition]);
            logs.Remove(behind);
            unread = await ReadAsync(behind.Node, [behind.Partition], cancellationToken);
        }

        return unread;
    }

    /// <summary>With all nodes stopped: reads their files, and writes everything that was read into the history.</summary>
    public void Record(IReadOnlyDictionary<string, string> dataOf, string topicId)
    {
        foreach (Log log in logs)
        {
            // Files can be read only if the node's data directory is known.
            Record(
                log,
                dataOf.TryGetValue(log.Node, out string? data)
                    ? ReadFiles(log, Path.Combine(data, "partitions", $"{topicId}-{log.Partition}"), topicId)
                    : null
            );
        }
    }

    /// <summary>
    /// Returns the readable batches. Deliberately corrupted files get no exemption, because the broker must have replaced them by now.
    /// </summary>
    private List<BatchDigest> ReadFiles(Log log, string folder, string topicId)
    {
        List<BatchDigest> batches = [];
        try
        {
            StoredBatch[] evicted = bed.Store is null
                ? []
                : [.. BatchFile.ReadEvicted(folder, Path.Combine(bed.Store, "data", topicId, $"{log.Partition}"))];
            EvictedBatches += evicted.Length;
            foreach (StoredBatch batch in evicted.Concat(BatchFile.Read(folder)).Where(batch => batch.Base < log.End))
            {
                batches.Add(new BatchDigest(batch.Base, batch.Next - 1, batch.Checksum));
            }
        }
        catch (Exception damage) when (damage is HarnessException or IOException)
        {
            bed.Note($"files of {plan.Topic}/{log.Partition} on {log.Node}: {damage.Message}");
        }

        Batches += batches.Count;
        return batches;
    }

    private void Record(Log log, IReadOnlyList<BatchDigest>? batches)
    {
        int from = 0;
        do
        {
            HistoryRecord[] part = [.. log.Records.Skip(from).Take(RecordsInAnEvent)];
            from += part.Length;
            bool isLast = from == log.Records.Count;
            FinalReadValue value = new()
            {
                Topic = plan.Topic,
                Partition = log.Partition,
                Records = part,
                Start = log.Start,
                End = isLast ? log.End : part[^1].Offset!.Value + 1,
                IsLast = isLast,
                Batches = isLast ? batches : null,
            };
            recorder.Observe(Operation.FinalRead, value, log.Node);
        } while (from < log.Records.Count);
    }

    /// <summary>Reads one node's replicas. Returns the error, if any.</summary>
    private async Task<string?> ReadAsync(string node, int[] partitions, CancellationToken cancellationToken)
    {
        try
        {
            logs.AddRange(await ReadAllAsync(node, partitions, cancellationToken));
            return null;
        }
        catch (Exception failure)
            when (failure is GoQueueException || (failure is OperationCanceledException && !cancellationToken.IsCancellationRequested))
        {
            return $"{node}: {failure.Message}";
        }
    }

    private async Task<IEnumerable<Log>> ReadAllAsync(string node, int[] partitions, CancellationToken cancellationToken)
    {
        using CancellationTokenSource limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(WaitTimeout);
        Dictionary<int, Log> byPartition = partitions.ToDictionary(partition => partition, partition => new Log(node, partition, []));
        await using GoQueueClient client = ClusterClients.Connect(
            new GoQueueClientOptions { Address = string.Join(',', bed.Cluster.Endpoints), ClientId = "chaos-final" }
        );
        await using GoQueueConsumer consumer = client.CreateConsumer(
            new ConsumerOptions
            {
                Topic = plan.Topic,
                Partitions = partitions,
                Rack = node,
                StopAtEnd = true,
            }
        );
        await foreach (MessageBatch batch in consumer.ReadBatchesAsync(limit.Token))
        {
            Log log = byPartition[batch.Partition];
            foreach (MessageView message in batch)
            {
                log.Records.Add(MessageBody.Read(message.Offset, plan.PartOf(message.Value)));
                if (IsOrderedCopy)
                {
                    log.Order.Add(MessageBody.Read(message.Offset, (plan with { Part = 0 }).PartOf(message.Value)).Message);
                }
            }

            log.Start = Math.Max(log.Start, batch.LogStartOffset); // -1 from a new leader that does not know it yet
            log.End = batch.NextOffset;
        }

        return byPartition.Values;
    }
}
