using System.Diagnostics;
using System.Text.Json;
using GoQueue.Client;
using GoQueue.ClusterTest.Scenarios;
using GoQueue.Harness;
using GoQueue.Harness.Clusters;

namespace GoQueue.ClusterTest.Figures;

/// <summary>Measures rebalances and leader failover of consumer groups, for the "queue" benchmark section.</summary>
internal static class ConsumerGroupBenchmarks
{
    private const int Partitions = 300;
    private const int Members = 100;

    // Half the load that saturates two cores, so that any pause is due to the rebalance.
    private const int MessagesPerSecond = 10 * Partitions;
    private const int InFlight = 100_000;
    private const int MaxPerConsumer = 1_000; // the lease limit per consumer and partition

    /// <summary>Starts with half of the members, then adds the rest simultaneously. Partitions that do not move must not pause.</summary>
    public static async Task RebalanceAsync(Stage stage)
    {
        Cluster cluster = await stage.ClusterAsync(nodes: 1);
        await cluster.CreateTopicAsync("spread", Partitions, 1, 1, stage.Cancelled);
        using CancellationTokenSource end = CancellationTokenSource.CreateLinkedTokenSource(stage.Cancelled);
        await using GoQueueClient client = Connect(cluster);
        GapMeter gaps = new(Partitions);
        GapMeter follower = new(Partitions);
        List<GoQueueGroupConsumer> members = [];
        List<Task> working = [];
        Join(Members / 2);
        await EveryoneHasAsync(Partitions / (Members / 2));
        working.Add(SendAsync(client, end.Token));
        working.Add(FollowAsync(client, follower, end.Token));
        await stage.PauseAsync(5);
        Gaps usual = (await gaps.MeasureAsync(_ => true, () => stage.PauseAsync(2))).Counted;

        Dictionary<PartitionName, GoQueueGroupConsumer> owners = members
            .SelectMany(member => member.Assignment.Select(partition => (partition, member)))
            .ToDictionary();
        long began = Stopwatch.GetTimestamp();
        TimeSpan took = default;
        HashSet<int> stayed = [];
        Gaps machine = new(0, 0);
        (Gaps staying, Gaps moving) = await gaps.MeasureAsync(stayed.Contains, async () =>
            machine = (await follower.MeasureAsync(stayed.Contains, async () =>
                {
                    Join(Members / 2);
                    await EveryoneHasAsync(Partitions / Members);
                    took = Stopwatch.GetElapsedTime(began);
                    await stage.PauseAsync(0.5); // a pause that had begun would show
                    stayed.UnionWith(
                        owners.Where(owner => owner.Value.Assignment.Contains(owner.Key)).Select(owner => owner.Key.Partition)
                    );
                })).Counted
        );

        await end.CancelAsync();
        await Task.WhenAll(working);
        await Task.WhenAll(members.Select(member => member.DisposeAsync().AsTask()));
        ClusterBenchmarks.Row(
            $"rebalance of {Members} members over {Partitions} partitions",
            $"{took.TotalMilliseconds:0} ms",
            "< 1,000 ms; aim 300 ms",
            $"{Members / 2} members join {Members / 2} others at once, until each has its {Partitions / Members} partitions; {Partitions - stayed.Count} move"
        );
        string load = $"longest time without a message in each, median and largest, at {MessagesPerSecond / Partitions} msg/s";
        ClusterBenchmarks.Row(
            $"the same: the {stayed.Count} partitions that stay",
            staying.ToString(),
            "as without a group",
            $"{load}; a reader without a group has {machine} in the same partitions at the same time; {usual} in 2 s before the others join"
        );
        ClusterBenchmarks.Row($"the same: the {Partitions - stayed.Count} partitions that move", moving.ToString(), "< 1,000 ms", load);

        void Join(int count)
        {
            for (int i = 0; i < count; i++)
            {
                GoQueueGroupConsumer member = client.CreateGroupConsumer(
                    new GroupConsumerOptions
                    {
                        Group = "spread",
                        Topics = ["spread"],
                        Type = ConsumerGroupType.Exclusive,
                    }
                );
                members.Add(member);
                working.Add(ReadAsync(member, gaps, end.Token));
            }
        }

        Task EveryoneHasAsync(int partitions) =>
            UntilAsync(
                $"every member has {partitions} partitions",
                () => members.TrueForAll(member => member.Assignment.Count == partitions),
                stage.Cancelled
            );
    }

    /// <summary>
    /// Kills a leader while many messages are leased. Acknowledged messages must not be redelivered, and all others must be.
    /// </summary>
    public static async Task TakeoverAsync(Stage stage)
    {
        Cluster cluster = await stage.ClusterAsync();
        await cluster.CreateTopicAsync("work", 1, 3, 2, stage.Cancelled);
        await using (GoQueueClient client = Connect(cluster))
        await using (GoQueueProducer producer = client.CreateProducer())
        {
            for (int i = 0; i < InFlight; i++)
            {
                await producer.EnqueueAsync("work", ProducerMessage.OfText(null, $"{i}"), cancellationToken: stage.Cancelled);
            }

            await producer.FlushAsync(stage.Cancelled);
        }

        Node leader = await cluster.LeaderAsync("work", 0, stage.Cancelled);
        Node other = cluster.Nodes.First(node => node != leader);
        HashSet<long> done = [];
        for (int i = 0; i < InFlight / MaxPerConsumer; i++)
        {
            JsonElement[] leased = await PollAsync($"before-{i}", 600_000);
            done.UnionWith(await AckAsync(leased.Where((_, place) => place % 10 == 0)));
        }

        long killed = Stopwatch.GetTimestamp();
        await leader.KillAsync();
        HashSet<long> again = [];
        TimeSpan resumed = default;
        while (done.Count + again.Count < InFlight && Stopwatch.GetElapsedTime(killed).TotalMinutes < 2)
        {
            JsonElement[] leased = await PollAsync("after", 600_000);
            resumed = resumed == default && leased.Length > 0 ? Stopwatch.GetElapsedTime(killed) : resumed;
            again.UnionWith(await AckAsync(leased));
        }

        int broken = done.Count(again.Contains);
        ClusterBenchmarks.Row(
            $"SIGKILL of a leader with {InFlight:N0} messages in flight",
            $"delivers again after {resumed.TotalMilliseconds:0} ms; {broken} acknowledgements lost, {InFlight - done.Count - again.Count + broken} messages missing",
            "< 1,000 ms, none lost",
            $"cluster of 3, one partition, {InFlight / MaxPerConsumer} consumers; {done.Count} acknowledged before, all others came again"
        );

        async Task<JsonElement[]> PollAsync(string consumer, int visibilityMs)
        {
            NodeRestResponse response = await cluster.Rest.PostAsync(
                other,
                "/v1/groups/work/poll",
                new
                {
                    topic = "work",
                    max = MaxPerConsumer,
                    waitMs = 1000,
                    visibilityMs,
                    consumer,
                },
                stage.Cancelled
            );
            return response.IsOk ? [.. response.Body.GetProperty("messages").EnumerateArray()] : [];
        }

        async Task<IEnumerable<long>> AckAsync(IEnumerable<JsonElement> messages)
        {
            JsonElement[] some = [.. messages];
            NodeRestResponse nodeRestResponse =
                some.Length == 0
                    ? new NodeRestResponse(0, default)
                    : await cluster.Rest.PostAsync(
                        other,
                        "/v1/groups/work/ack",
                        new { receipts = some.Select(message => message.GetProperty("receipt").GetString()) },
                        stage.Cancelled
                    );
            return nodeRestResponse.Status == 200 ? some.Select(message => message.GetProperty("offset").GetInt64()) : [];
        }
    }

    private static GoQueueClient Connect(Cluster cluster) => GoQueueClient.Connect(string.Join(',', cluster.Endpoints));

    private static async Task SendAsync(GoQueueClient client, CancellationToken stop)
    {
        await using GoQueueProducer producer = client.CreateProducer();
        Pace pace = new(MessagesPerSecond);
        long sent = 0;
        try
        {
            while (true)
            {
                for (int due = await pace.DueAsync(stop); due > 0; due--)
                {
                    await producer.EnqueueAsync(
                        "spread",
                        new ProducerMessage(null, "x"u8.ToArray()) { Partition = (int)(sent++ % Partitions) },
                        cancellationToken: stop
                    );
                }
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // enough was sent
        }
    }

    /// <summary>Reads by offset as a baseline. Rebalances cannot pause this consumer, so its gaps are machine noise.</summary>
    private static async Task FollowAsync(GoQueueClient client, GapMeter gaps, CancellationToken stop)
    {
        await using GoQueueConsumer follower = client.CreateConsumer(
            new ConsumerOptions { Topic = "spread", Start = StartPosition.Latest }
        );
        try
        {
            await foreach (ConsumedMessage message in follower.ReadAsync(stop))
            {
                gaps.Saw(message.Partition);
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // enough was read
        }
    }

    private static async Task ReadAsync(GoQueueGroupConsumer member, GapMeter gaps, CancellationToken stop)
    {
        try
        {
            await foreach (GroupMessage message in member.ReadAsync(stop))
            {
                gaps.Saw(message.Partition);
                message.Ack();
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // enough was read
        }
    }

    private static async Task UntilAsync(string what, Func<bool> condition, CancellationToken cancellationToken)
    {
        for (long since = Stopwatch.GetTimestamp(); !condition(); )
        {
            if (Stopwatch.GetElapsedTime(since).TotalMinutes > 1)
            {
                throw new HarnessException($"never happened: {what}");
            }

            await Task.Delay(5, cancellationToken);
        }
    }

    /// <summary>The longest time without a message in each partition.</summary>
    private sealed class GapMeter(int partitions)
    {
        private readonly long[] last = new long[partitions];
        private readonly long[] longest = new long[partitions];

        public void Saw(int partition)
        {
            long now = Stopwatch.GetTimestamp();
            long before = Interlocked.Exchange(ref last[partition], now);
            longest[partition] = Math.Max(longest[partition], before == 0 ? 0 : now - before);
        }

        /// <summary>Measures gaps during the work, separately for the partitions selected at its end and for the others.</summary>
        public async Task<(Gaps Counted, Gaps Others)> MeasureAsync(Func<int, bool> counts, Func<Task> work)
        {
            Array.Clear(longest);
            await work();
            ILookup<bool, double> millis = Enumerable
                .Range(0, longest.Length)
                .ToLookup(counts, partition => longest[partition] * 1000.0 / Stopwatch.Frequency);
            return (Gaps.Of(millis[true]), Gaps.Of(millis[false]));
        }
    }

    /// <summary>Gap statistics in milliseconds.</summary>
    private sealed record Gaps(double Median, double Largest)
    {
        public static Gaps Of(IEnumerable<double> millis)
        {
            double[] inOrder = [.. millis.Order().DefaultIfEmpty()];
            return new Gaps(inOrder[inOrder.Length / 2], inOrder[^1]);
        }

        public override string ToString() => $"{Median:0}, at most {Largest:0} ms";
    }
}
