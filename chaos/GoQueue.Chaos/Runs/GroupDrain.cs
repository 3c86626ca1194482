using System.Diagnostics;
using System.Text.Json;
using GoQueue.Chaos.Nemesis;
using GoQueue.Chaos.Workloads;
using GoQueue.Chaos.Workloads.Groups;
using GoQueue.Chaos.Workloads.Sqs;
using GoQueue.Client;
using GoQueue.Harness.Clusters;
using GoQueue.History.Bodies;
using GoQueue.History.Events;
using GoQueue.History.Format;

namespace GoQueue.Chaos.Runs;

/// <summary>
/// Finishes the run's two groups: drains the shared group and waits for the exclusive group to catch up. Then records the dead-lettered
/// messages, the remaining lag and the committed offsets.
/// </summary>
internal sealed class GroupDrain(TestBed bed, WorkloadPlan plan, IHistoryRecorder recorder)
{
    private const int MaxMessages = 1_000;
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan Wait = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan Visibility = TimeSpan.FromSeconds(20);

    private readonly AnyNode nodes = new(bed.Cluster.Rest, () => [bed.Cluster.Serving().Ports.HttpAddress]);

    /// <summary>Drains the groups. Call this while the exclusive group's members are still running.</summary>
    public async Task DrainAsync(CancellationToken cancellationToken)
    {
        if (plan.Chosen.Contains("queue"))
        {
            bool isSqs = plan.Interface == ClientInterface.Sqs;
            long stuck = await EmptyAsync(plan.SharedGroup, isSqs ? SqsConsumer() : NativeConsumer(), cancellationToken);
            recorder.Observe(
                Operation.DeadLetters,
                new DeadLettersValue
                {
                    Topic = plan.Topic,
                    Group = plan.SharedGroup,
                    // The SQS queues have no redrive policy, so a dead-lettered message counts as lost.
                    Messages = isSqs ? [] : await DeadLettersAsync(cancellationToken),
                }
            );
            recorder.Observe(
                Operation.QueueState,
                new QueueStateValue
                {
                    Topic = plan.Topic,
                    Group = plan.SharedGroup,
                    Messages = [],
                    Stuck = stuck,
                }
            );
        }

        if (plan.Chosen.Contains("group"))
        {
            long stuck = await EmptyAsync(plan.ExclusiveGroup, () => Task.Delay(Wait, cancellationToken), cancellationToken);
            recorder.Observe(
                Operation.QueueState,
                new QueueStateValue
                {
                    Topic = plan.Topic,
                    Group = plan.ExclusiveGroup,
                    Messages = [],
                    Stuck = stuck,
                }
            );
        }
    }

    /// <summary>Records the committed offsets. Call this after all members have stopped.</summary>
    public async Task RecordAsync(CancellationToken cancellationToken)
    {
        if (plan.Chosen.Contains("group"))
        {
            long began = Stopwatch.GetTimestamp();
            GroupView group;
            while ((group = await LookAsync(plan.ExclusiveGroup)).Left is null && Stopwatch.GetElapsedTime(began) < Bound)
            {
                await Task.Delay(Wait, cancellationToken);
            }

            recorder.Observe(Operation.GroupOffsets, new GroupOffsetsValue { Group = plan.ExclusiveGroup, Offsets = group.Committed });
        }
    }

    private Func<Task> NativeConsumer()
    {
        RecordingQueueClient client = new(nodes, plan, recorder, "drain");
        return () => TakeAsync(client);
    }

    private Func<Task> SqsConsumer()
    {
        RecordingSqsClient client = new(SqsNodes.Of(bed.Cluster), plan, recorder);
        return () => TakeAsync(client);
    }

    private static async Task TakeAsync(RecordingQueueClient client)
    {
        if (await client.PollAsync(MaxMessages, Wait, Visibility) is { Count: > 0 } messages)
        {
            await client.SettleAsync(Operation.Ack, messages);
        }
    }

    private static async Task TakeAsync(RecordingSqsClient client)
    {
        for (int taken = 0; taken < MaxMessages; taken += SqsNodes.MaxBatch)
        {
            IReadOnlyList<Delivery> messages = await client.ReceiveAsync(SqsNodes.MaxBatch, (int)Visibility.TotalSeconds);
            if (messages.Count == 0)
            {
                return;
            }

            await client.DeleteAsync(messages);
        }
    }

    /// <summary>Repeats the work until the group's lag is zero or the timeout expires. Returns the remaining lag.</summary>
    private async Task<long> EmptyAsync(string name, Func<Task> work, CancellationToken cancellationToken)
    {
        long began = Stopwatch.GetTimestamp();
        while (true)
        {
            cancellationToken.ThrowIfCancellationRequested();
            await work();
            GroupView group = await LookAsync(name);
            if (group.Left == 0)
            {
                return 0;
            }

            if (Stopwatch.GetElapsedTime(began) > Bound)
            {
                bed.Note($"group {name} has not caught up after {Bound.TotalSeconds:0} s: {group.Text}");
                return group.Left ?? 1;
            }
        }
    }

    private async Task<GroupView> LookAsync(string name)
    {
        NodeRestResponse response = await nodes.GetAsync($"/v1/groups/{name}");
        if (!response.IsOk)
        {
            return new GroupView(null, [], response.ToString());
        }

        GroupView group = GroupView.Read(response.Body, plan);
        recorder.Observe(Operation.GroupState, GroupView.StateOf(response.Body, plan));
        return group;
    }

    /// <summary>Returns the shared group's dead-lettered messages, including duplicates.</summary>
    private async Task<IReadOnlyList<MessageId>> DeadLettersAsync(CancellationToken cancellationToken)
    {
        List<MessageId> deadLetters = [];
        await using GoQueueClient client = ClusterClients.Connect(
            new GoQueueClientOptions { Address = string.Join(',', bed.Cluster.Endpoints), ClientId = "chaos-letters" }
        );
        await using GoQueueConsumer consumer = client.CreateConsumer(
            new ConsumerOptions { Topic = GoQueueDeadLetters.TopicOf(plan.Topic), StopAtEnd = true }
        );
        try
        {
            await foreach (ConsumedMessage message in consumer.ReadAsync(cancellationToken))
            {
                if (new DeadLetter(message).Group == plan.SharedGroup && MessageBody.Read(message.Offset, message.Value).Message is { } id)
                {
                    deadLetters.Add(id);
                }
            }
        }
        catch (GoQueueException none) when (none.Code == Core.ErrorCode.UnknownTopic)
        {
            // No message was dead-lettered.
        }

        return deadLetters;
    }

    /// <summary>A group as a node describes it.</summary>
    /// <param name="Left">The total lag; null if any partition did not report.</param>
    private sealed record GroupView(long? Left, IReadOnlyList<PartitionPosition> Committed, string Text)
    {
        public static GroupView Read(JsonElement group, WorkloadPlan plan)
        {
            JsonElement[] partitions = [.. group.GetProperty("partitions").EnumerateArray()];
            bool isWhole =
                partitions.Length == plan.Partitions
                && !partitions.Any(static one =>
                    one.TryGetProperty("error", out JsonElement error) && error.ValueKind != JsonValueKind.Null
                );
            return new GroupView(
                isWhole ? partitions.Sum(static one => one.GetProperty("lag").GetInt64()) : null,
                [.. partitions.Select(one => At(one, plan) with { Offset = CommittedOf(one) })],
                group.GetRawText()
            );
        }

        public static GroupStateValue StateOf(JsonElement group, WorkloadPlan plan) =>
            new()
            {
                Group = group.GetProperty("group").GetString()!,
                Generation = group.GetProperty("epoch").GetInt64(),
                Members =
                [
                    .. group
                        .GetProperty("members")
                        .EnumerateArray()
                        .Select(member => new MemberState
                        {
                            Member = member.GetProperty("member").GetString()!,
                            Partitions = [.. member.GetProperty("assignment").EnumerateArray().Select(one => At(one, plan))],
                        }),
                ],
                Partitions = [.. group.GetProperty("partitions").EnumerateArray().Select(one => At(one, plan))],
            };

        /// <summary>Returns the committed offset, or null for 0, which a group reports before its first commit.</summary>
        private static long? CommittedOf(JsonElement partition) =>
            partition.TryGetProperty("committed", out JsonElement offset)
            && offset.ValueKind == JsonValueKind.Number
            && offset.GetInt64() > 0
                ? offset.GetInt64()
                : null;

        private static PartitionPosition At(JsonElement partition, WorkloadPlan plan) =>
            new() { Topic = plan.Topic, Partition = partition.GetProperty("partition").GetInt32() };
    }
}
