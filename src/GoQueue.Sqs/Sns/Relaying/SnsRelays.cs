using GoQueue.Broker;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;

namespace GoQueue.Sqs.Sns.Relaying;

/// <summary>Runs a relay for each log of an SNS topic that this node leads (ADR 0103). Thread-safe.</summary>
public sealed class SnsRelays
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    private readonly Lock gate = new();
    private readonly Dictionary<string, LogRelay> relays = new(StringComparer.Ordinal);
    private readonly List<Task> running = [];
    private readonly BrokerApi broker;
    private readonly IRelayHost host;
    private readonly CancellationToken stopping;

    private SnsRelays(BrokerApi broker, IRelayHost host, CancellationToken stopping)
    {
        this.broker = broker;
        this.host = host;
        this.stopping = stopping;
    }

    /// <summary>Every node must run this, also without an SQS listener. Cancel it before closing the node.</summary>
    public static Task RunAsync(BrokerNode node, IRelayHost host, CancellationToken stopping)
    {
        SnsRelays all = new(node.Api, host, stopping);
        node.OnNotifications(all.AppendAsync);
        return all.FollowAsync();
    }

    private async Task FollowAsync()
    {
        long seen = -1;
        while (!stopping.IsCancellationRequested)
        {
            MetadataImage image = broker.Metadata.Image;
            if (RemoveEnded() || image.Version != seen)
            {
                seen = image.Version;
                foreach (GroupImage group in image.Groups.Where(static one => one.Settings?.SnsTopic is not null))
                {
                    Find(group.Name);
                }
            }

            await RelayedLog.PauseAsync(CheckInterval, host.Time, stopping);
        }

        Task ended;
        lock (gate)
        {
            ended = TaskWaiting.AllAsync(running);
        }

        await ended;
    }

    private ValueTask<OperationReply> AppendAsync(TopicPartition partition, ReadOnlyMemory<byte> batch)
    {
        MetadataImage image = broker.Metadata.Image;
        string? name = image.TryGetTopic(partition.Topic, out TopicImage? topic) ? topic.Name : null;
        return image.Role.Rejection is { } frozen ? new(OperationReply.Refused(frozen))
            : name is not null && DeadLetterTopic.IsDeadLetterTopic(name) ? DeadCopies.AppendAsync(broker, partition, batch)
            : name is not null && Find(name) is { } relay ? relay.AppendAsync(batch)
            : new(OperationReply.Refused(ErrorCode.NotLeader, "this node does not relay the log"));
    }

    /// <summary>Starts the relay if necessary. Returns null unless this node leads the log.</summary>
    private LogRelay? Find(string topic)
    {
        lock (gate)
        {
            if (relays.GetValueOrDefault(topic) is { Log.IsCurrent: true } known)
            {
                return known;
            }

            if (stopping.IsCancellationRequested || RelayedLog.Open(broker, host, topic) is not { } log)
            {
                return null;
            }

            LogRelay relay = relays[topic] = new LogRelay(log);
            running.Add(relay.RunAsync(stopping));
            return relay;
        }
    }

    /// <summary>Returns whether a relay has ended. After a failure, it must start again without a change of the metadata.</summary>
    private bool RemoveEnded()
    {
        lock (gate)
        {
            foreach ((string topic, _) in relays.Where(static one => !one.Value.Log.IsCurrent))
            {
                relays.Remove(topic);
            }

            return running.RemoveAll(static task => task.IsCompleted) > 0;
        }
    }
}
