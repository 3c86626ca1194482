using GoQueue.Broker;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;
using GoQueue.Sqs.Messages;

namespace GoQueue.Sqs.Sns.Relaying;

/// <summary>The log of an SNS topic on its leader, during one leader epoch.</summary>
internal sealed record RelayedLog(BrokerApi Broker, IRelayHost Host, TopicImage Topic, GroupId Group)
{
    private const int ReadBytes = 256 << 10;

    private volatile bool hasEnded;

    public TopicPartition Partition => new(Topic.Id, default);

    public string Tenant => Broker.Metadata.Image.Tenants.OwnerOf(Topic.Name);

    /// <summary>A frozen cluster relays nothing, and neither does one that may still lack the queues of a restore.</summary>
    public bool IsCurrent =>
        !hasEnded
        && Broker.Metadata.Image is { Role.Rejection: null } image
        && image.TryGetPartition(Partition, out PartitionImage? partition)
        && partition.LeaderEpoch == Topic.Partitions[0].LeaderEpoch
        && Broker.Routes.LeadsHere(Partition)
        && image.TryGetGroup(Group, out _);

    /// <summary>Returns null unless this node leads the log of that SNS topic.</summary>
    public static RelayedLog? Open(BrokerApi broker, IRelayHost host, string name)
    {
        MetadataImage image = broker.Metadata.Image;
        return
            SnsLogs.Find(image, name) is { } topic
            && image.TryGetGroup(name, out GroupImage? group)
            && group.Settings?.SnsTopic is not null
            && new RelayedLog(broker, host, topic, group.Id) is { IsCurrent: true } log
            ? log
            : null;
    }

    /// <summary>Returns early after a cancellation, without an exception.</summary>
    public static Task PauseAsync(TimeSpan delay, TimeProvider time, CancellationToken cancellationToken) =>
        new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously).CompletedAsync(delay, time, cancellationToken);

    public void End() => hasEnded = true;

    /// <summary>Returns null if the subscription was removed.</summary>
    public SnsSubscription? FindSubscription(Guid id) =>
        Broker.Metadata.Image.TryGetGroup(Group, out GroupImage? group)
            ? group.Settings!.SnsTopic!.Subscriptions.Find(one => one.Id == id)
            : null;

    /// <summary>Returns null if the log cannot be read now. Offsets before the log start have no entries.</summary>
    public async Task<LogChunk?> ReadAsync(Offset from, TimeSpan wait, CancellationToken cancellationToken)
    {
        using FetchResult read = await Broker.Partitions.FetchAsync(new FetchRequest(Partition, from, ReadBytes, wait), cancellationToken);
        return read.IsOk ? new LogChunk(from, read.NextOffset, Decode(read, from))
            : read.Error.Code == ErrorCode.OffsetOutOfRange && read.LogStartOffset > from ? new LogChunk(from, read.LogStartOffset, [])
            : null;
    }

    private List<LogEntry> Decode(FetchResult read, Offset from)
    {
        List<LogEntry> entries = [];
        StoredRecords.Visit(read.Slices, (in record) =>
        {
            if (record.Offset >= from)
            {
                entries.Add(LogEntry.Read(record.Value, Host).At(record.Offset));
            }
        });
        return entries;
    }
}

/// <summary>All entries of a range of offsets.</summary>
internal sealed record LogChunk(Offset First, Offset End, List<LogEntry> Entries);
