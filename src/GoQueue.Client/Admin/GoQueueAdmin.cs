using GoQueue.Client.Transport;
using GoQueue.Contracts.V1;

namespace GoQueue.Client;

/// <summary>
/// Manages topics and offsets. Each method makes one call within <see cref="GoQueueClientOptions.RequestTimeout"/>. The call goes to any
/// node, and to another node if the first is unreachable. This class is thread-safe. Failures throw <see cref="GoQueueException"/>. A
/// cancelled token throws <see cref="OperationCanceledException"/>, and the call may still take effect.
/// </summary>
public sealed class GoQueueAdmin : IGoQueueAdmin
{
    private readonly ClusterCaller caller;

    internal GoQueueAdmin(ClusterCaller caller)
    {
        this.caller = caller;
    }

    /// <summary>Creates a topic. Error codes: InvalidTopicName, TopicAlreadyExists, InvalidPartitionCount, InvalidConfiguration.</summary>
    /// <param name="name">1 to 249 characters from <c>A-Z a-z 0-9 . _ -</c>.</param>
    /// <param name="partitions">The number of partitions, 1 to 10000. 0 uses the server's default, 3.</param>
    /// <param name="configuration">The topic settings. Null properties use the server's defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public Task<TopicDescription> CreateTopicAsync(
        string name,
        int partitions = 0,
        TopicConfiguration? configuration = null,
        CancellationToken cancellationToken = default
    ) => CreateAsync(name, partitions, configuration, kafkaBounds: false, cancellationToken);

    /// <summary>
    /// Like <see cref="CreateTopicAsync"/>, but returns an existing topic unchanged, even if its partitions or settings differ. The create
    /// permission is needed only if the topic is missing.
    /// </summary>
    public async Task<TopicDescription> CreateTopicIfNotExistsAsync(
        string name,
        int partitions = 0,
        TopicConfiguration? configuration = null,
        CancellationToken cancellationToken = default
    )
    {
        try
        {
            return await DescribeTopicAsync(name, cancellationToken).ConfigureAwait(false);
        }
        catch (GoQueueException missing) when (missing.Code == Core.ErrorCode.UnknownTopic)
        {
            try
            {
                return await CreateTopicAsync(name, partitions, configuration, cancellationToken).ConfigureAwait(false);
            }
            catch (GoQueueException race) when (race.Code == Core.ErrorCode.TopicAlreadyExists)
            {
                return await DescribeTopicAsync(name, cancellationToken).ConfigureAwait(false);
            }
        }
    }

    /// <summary>
    /// Like <see cref="CreateTopicAsync"/>, but also accepts values that otherwise only Kafka clients can set, such as a retention below
    /// one second. Use this method to copy the settings of an existing topic.
    /// </summary>
    public Task<TopicDescription> CreateTopicWithKafkaBoundsAsync(
        string name,
        int partitions,
        TopicConfiguration configuration,
        CancellationToken cancellationToken = default
    ) => CreateAsync(name, partitions, configuration, kafkaBounds: true, cancellationToken);

    /// <summary>Changes settings within the bounds of <see cref="CreateTopicWithKafkaBoundsAsync"/>.</summary>
    /// <param name="name">The topic name.</param>
    /// <param name="changes">The settings to change.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<TopicDescription> AlterTopicWithKafkaBoundsAsync(
        string name,
        TopicConfiguration changes,
        CancellationToken cancellationToken = default
    )
    {
        AlterTopicRequest request = new()
        {
            Name = name,
            Settings = TopicMapping.ToWire(changes),
            KafkaBounds = true,
        };
        AlterTopicResponse response = await caller
            .CallAsync("AlterTopic", request, AlterTopicResponse.Parser, isRepeatable: true, cancellationToken)
            .ConfigureAwait(false);
        return TopicMapping.FromWire(response.Topic);
    }

    private async Task<TopicDescription> CreateAsync(
        string name,
        int partitions,
        TopicConfiguration? configuration,
        bool kafkaBounds,
        CancellationToken cancellationToken
    )
    {
        CreateTopicRequest request = new()
        {
            Name = name,
            Partitions = partitions,
            Settings = TopicMapping.ToWire(configuration),
            KafkaBounds = kafkaBounds,
        };
        CreateTopicResponse response = await caller
            .CallAsync("CreateTopic", request, CreateTopicResponse.Parser, isRepeatable: false, cancellationToken)
            .ConfigureAwait(false);
        return TopicMapping.FromWire(response.Topic);
    }

    /// <summary>Lists all topics, ordered by name.</summary>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public Task<IReadOnlyList<TopicDescription>> ListTopicsAsync(CancellationToken cancellationToken = default) =>
        ListTopicsAsync(string.Empty, cancellationToken);

    /// <summary>Lists the topics whose names contain a text.</summary>
    /// <param name="search">The text to match, ignoring case.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<IReadOnlyList<TopicDescription>> ListTopicsAsync(string search, CancellationToken cancellationToken = default)
    {
        ListTopicsResponse response = await ListTopicPageAsync(new ListTopicsRequest { Search = search }, cancellationToken)
            .ConfigureAwait(false);
        return [.. response.Topics.Select(TopicMapping.FromWire)];
    }

    /// <summary>Lists one page of topics. The response also says why a standby has none. Error codes: InvalidArgument.</summary>
    /// <param name="request">The filter and the page.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<ListTopicsResponse> ListTopicPageAsync(ListTopicsRequest request, CancellationToken cancellationToken = default) =>
        await caller
            .CallAsync("ListTopics", request, ListTopicsResponse.Parser, isRepeatable: true, cancellationToken)
            .ConfigureAwait(false);

    /// <summary>Lists one page of topics with their size and activity. Error codes: InvalidArgument.</summary>
    /// <param name="request">The filters, sort order and page.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<ListTopicStatsResponse> ListTopicStatsAsync(
        ListTopicStatsRequest request,
        CancellationToken cancellationToken = default
    ) =>
        await caller
            .CallAsync("ListTopicStats", request, ListTopicStatsResponse.Parser, isRepeatable: true, cancellationToken)
            .ConfigureAwait(false);

    /// <summary>Describes a topic. Error codes: UnknownTopic.</summary>
    /// <param name="name">The topic name.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<TopicDescription> DescribeTopicAsync(string name, CancellationToken cancellationToken = default)
    {
        GetTopicResponse response = await caller
            .CallAsync("GetTopic", new GetTopicRequest { Name = name }, GetTopicResponse.Parser, isRepeatable: true, cancellationToken)
            .ConfigureAwait(false);
        return TopicMapping.FromWire(response.Topic) with
        {
            Defaults = response.Defaults is { } defaults ? TopicMapping.FromWire(defaults) : null,
        };
    }

    /// <summary>Changes the settings of a topic. Error codes: UnknownTopic, InvalidConfiguration, PreconditionFailed.</summary>
    /// <param name="name">The topic name.</param>
    /// <param name="changes">The settings to change. Null properties are left unchanged.</param>
    /// <param name="expectedVersion">The call fails unless the topic still has this version. Null skips the check.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<TopicDescription> AlterTopicAsync(
        string name,
        TopicConfiguration changes,
        long? expectedVersion = null,
        CancellationToken cancellationToken = default
    )
    {
        AlterTopicRequest request = new() { Name = name, Settings = TopicMapping.ToWire(changes) };
        if (expectedVersion is { } version)
        {
            request.ExpectedVersion = version;
        }

        AlterTopicResponse response = await caller
            .CallAsync("AlterTopic", request, AlterTopicResponse.Parser, isRepeatable: false, cancellationToken)
            .ConfigureAwait(false);
        return TopicMapping.FromWire(response.Topic);
    }

    /// <summary>Returns a plan of a settings change without applying it. Error codes: UnknownTopic, InvalidConfiguration.</summary>
    /// <param name="name">The topic name.</param>
    /// <param name="changes">The settings to change. Null properties are left unchanged.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<Plan> PlanTopicAlterationAsync(
        string name,
        TopicConfiguration changes,
        CancellationToken cancellationToken = default
    ) =>
        (
            await caller
                .CallAsync(
                    "AlterTopic",
                    new AlterTopicRequest
                    {
                        Name = name,
                        Settings = TopicMapping.ToWire(changes),
                        DryRun = true,
                    },
                    AlterTopicResponse.Parser,
                    isRepeatable: true,
                    cancellationToken
                )
                .ConfigureAwait(false)
        ).Plan;

    /// <summary>
    /// Changes the settings of a topic exactly as planned, or not at all. Error codes: UnknownTopic, PreconditionFailed if the plan is out
    /// of date.
    /// </summary>
    /// <param name="plan">The plan. Only its id is used.</param>
    /// <param name="name">The same value as in the planning call.</param>
    /// <param name="changes">The same value as in the planning call.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<TopicDescription> AlterTopicAsync(
        Plan plan,
        string name,
        TopicConfiguration changes,
        CancellationToken cancellationToken = default
    )
    {
        AlterTopicRequest request = new()
        {
            Name = name,
            Settings = TopicMapping.ToWire(changes),
            Plan = plan.Id,
        };
        return TopicMapping.FromWire(
            (
                await caller
                    .CallAsync("AlterTopic", request, AlterTopicResponse.Parser, isRepeatable: false, cancellationToken)
                    .ConfigureAwait(false)
            ).Topic
        );
    }

    /// <summary>Resets topic settings to their defaults, atomically. Error codes: UnknownTopic, InvalidConfiguration.</summary>
    /// <param name="name">The topic name.</param>
    /// <param name="settings">The setting names, such as <c>retentionMs</c>.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<TopicDescription> UnsetTopicSettingsAsync(
        string name,
        IEnumerable<string> settings,
        CancellationToken cancellationToken = default
    )
    {
        AlterTopicRequest request = new() { Name = name, Unset = { settings } };
        AlterTopicResponse response = await caller
            .CallAsync("AlterTopic", request, AlterTopicResponse.Parser, isRepeatable: true, cancellationToken)
            .ConfigureAwait(false);
        return TopicMapping.FromWire(response.Topic);
    }

    /// <summary>
    /// Adds partitions by splitting the widest key hash ranges in half. Keys in a moved half go to the new partition from then on. Error
    /// codes: UnknownTopic, InvalidPartitionCount, PreconditionFailed.
    /// </summary>
    /// <param name="name">The topic name.</param>
    /// <param name="total">The new total number of partitions, which must exceed the current number.</param>
    /// <param name="expectedVersion">The call fails unless the topic still has this version. Null skips the check.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<TopicDescription> AddPartitionsAsync(
        string name,
        int total,
        long? expectedVersion = null,
        CancellationToken cancellationToken = default
    )
    {
        AddPartitionsRequest request = new() { Name = name, Total = total };
        if (expectedVersion is { } version)
        {
            request.ExpectedVersion = version;
        }

        AddPartitionsResponse response = await caller
            .CallAsync("AddPartitions", request, AddPartitionsResponse.Parser, isRepeatable: false, cancellationToken)
            .ConfigureAwait(false);
        return TopicMapping.FromWire(response.Topic);
    }

    /// <summary>
    /// Returns a plan that shows where new partitions would be placed and which keys they would receive. Changes nothing. Error codes:
    /// UnknownTopic, InvalidPartitionCount.
    /// </summary>
    /// <param name="name">The topic name.</param>
    /// <param name="total">The new total number of partitions, which must exceed the current number.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<Plan> PlanPartitionsAsync(string name, int total, CancellationToken cancellationToken = default) =>
        (
            await caller
                .CallAsync(
                    "AddPartitions",
                    new AddPartitionsRequest
                    {
                        Name = name,
                        Total = total,
                        DryRun = true,
                    },
                    AddPartitionsResponse.Parser,
                    isRepeatable: true,
                    cancellationToken
                )
                .ConfigureAwait(false)
        ).Plan;

    /// <summary>
    /// Adds partitions exactly as planned, or not at all. Error codes: UnknownTopic, PreconditionFailed if the plan is out of date.
    /// </summary>
    /// <param name="plan">The plan. Only its id is used.</param>
    /// <param name="name">The same value as in the planning call.</param>
    /// <param name="total">The same value as in the planning call.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<TopicDescription> AddPartitionsAsync(Plan plan, string name, int total, CancellationToken cancellationToken = default)
    {
        AddPartitionsRequest request = new()
        {
            Name = name,
            Total = total,
            Plan = plan.Id,
        };
        return TopicMapping.FromWire(
            (
                await caller
                    .CallAsync("AddPartitions", request, AddPartitionsResponse.Parser, isRepeatable: false, cancellationToken)
                    .ConfigureAwait(false)
            ).Topic
        );
    }

    /// <summary>
    /// Deletes a topic with all its messages. The topic can be restored for a period that is configured for the cluster, one day by
    /// default. Error codes: UnknownTopic.
    /// </summary>
    /// <param name="name">The topic name.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task DeleteTopicAsync(string name, CancellationToken cancellationToken = default) =>
        await caller
            .CallAsync(
                "DeleteTopic",
                new DeleteTopicRequest { Name = name },
                DeleteTopicResponse.Parser,
                isRepeatable: false,
                cancellationToken
            )
            .ConfigureAwait(false);

    /// <summary>
    /// Deletes the topic that a plan describes, and never a different topic with the same name. Error codes: UnknownTopic,
    /// PreconditionFailed if the topic has changed since the plan.
    /// </summary>
    /// <param name="plan">The result of <see cref="PlanTopicDeletionAsync"/>.</param>
    /// <param name="isForGood">True to delete the topic permanently and free its disk space immediately.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task DeleteTopicAsync(TopicDeletion plan, bool isForGood = false, CancellationToken cancellationToken = default) =>
        await caller
            .CallAsync(
                "DeleteTopic",
                new DeleteTopicRequest
                {
                    Name = plan.Name,
                    ExpectedVersion = plan.Version,
                    Now = isForGood,
                },
                DeleteTopicResponse.Parser,
                isRepeatable: false,
                cancellationToken
            )
            .ConfigureAwait(false);

    /// <summary>Reports what deleting a topic would remove. Deletes nothing. Error codes: UnknownTopic.</summary>
    /// <param name="name">The topic name.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<TopicDeletion> PlanTopicDeletionAsync(string name, CancellationToken cancellationToken = default) =>
        (
            await caller
                .CallAsync(
                    "DeleteTopic",
                    new DeleteTopicRequest { Name = name, DryRun = true },
                    DeleteTopicResponse.Parser,
                    isRepeatable: true,
                    cancellationToken
                )
                .ConfigureAwait(false)
        ).Plan;

    /// <summary>
    /// Permanently deletes a topic and frees its disk space immediately. The topic cannot be restored. If no topic has this name, the
    /// deleted topics that had it are permanently removed. Error codes: UnknownTopic.
    /// </summary>
    /// <param name="name">The topic name.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task EraseTopicAsync(string name, CancellationToken cancellationToken = default) =>
        await caller
            .CallAsync(
                "DeleteTopic",
                new DeleteTopicRequest { Name = name, Now = true },
                DeleteTopicResponse.Parser,
                isRepeatable: false,
                cancellationToken
            )
            .ConfigureAwait(false);

    /// <summary>Lists the topics that can be restored, most recently deleted first.</summary>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<IReadOnlyList<DeletedTopicDescription>> ListDeletedTopicsAsync(CancellationToken cancellationToken = default)
    {
        ListDeletedTopicsResponse response = await caller
            .CallAsync(
                "ListDeletedTopics",
                new ListDeletedTopicsRequest(),
                ListDeletedTopicsResponse.Parser,
                isRepeatable: true,
                cancellationToken
            )
            .ConfigureAwait(false);
        return [.. response.Topics.Select(DeletedTopicDescription.FromWire)];
    }

    /// <summary>
    /// Restores a deleted topic with its messages, settings, committed offsets and delayed messages. Error codes: UnknownTopic if the topic
    /// was not deleted or is no longer retained, TopicAlreadyExists if the name is in use.
    /// </summary>
    /// <param name="name">The name of the deleted topic.</param>
    /// <param name="newName">The name to restore it under, or null to keep the name.</param>
    /// <param name="id">Selects among deleted topics with the same name. Null selects the most recently deleted.</param>
    /// <param name="isDryRun">True to return the same result but change nothing.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<TopicDescription> RestoreTopicAsync(
        string name,
        string? newName = null,
        string? id = null,
        bool isDryRun = false,
        CancellationToken cancellationToken = default
    )
    {
        RestoreTopicRequest request = new()
        {
            Topic = name,
            NewTopic = newName ?? string.Empty,
            Id = id ?? string.Empty,
            DryRun = isDryRun,
        };
        RestoreTopicResponse response = await caller
            .CallAsync("RestoreTopic", request, RestoreTopicResponse.Parser, isRepeatable: false, cancellationToken)
            .ConfigureAwait(false);
        return TopicMapping.FromWire(response.Topic);
    }

    /// <summary>
    /// Returns the start and end offsets of a partition, and optionally the offset for a timestamp. Error codes: UnknownTopic,
    /// UnknownPartition, NotLeader, OffsetNotAvailable.
    /// </summary>
    /// <param name="topic">The topic name.</param>
    /// <param name="partition">The partition number.</param>
    /// <param name="time">If set, also looks up the first message at or after this time.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<PartitionOffsets> GetOffsetsAsync(
        string topic,
        int partition,
        DateTimeOffset? time = null,
        CancellationToken cancellationToken = default
    ) => (await GetOffsetsAndEpochAsync(topic, partition, time, cancellationToken).ConfigureAwait(false)).Offsets;

    /// <summary>Also returns the response, which has the leader epochs of the end offsets.</summary>
    internal async Task<(PartitionOffsets Offsets, GetOffsetsResponse Response)> GetOffsetsAndEpochAsync(
        string topic,
        int partition,
        DateTimeOffset? time,
        CancellationToken cancellationToken
    )
    {
        GetOffsetsRequest request = new() { Topic = topic, Partition = partition };
        if (time is { } at)
        {
            request.TimeMs = at.ToUnixTimeMilliseconds();
        }

        return await GetOffsetsAndEpochAsync(request, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>
    /// Permanently deletes the messages of a partition before an offset, for all consumers. Pending delayed messages and committed offsets
    /// are kept. Error codes: UnknownTopic, UnknownPartition, OffsetOutOfRange, PreconditionFailed for a compacted topic.
    /// </summary>
    /// <param name="topic">The topic name.</param>
    /// <param name="partition">The partition number.</param>
    /// <param name="beforeOffset">The first offset to keep, or null to delete all current messages.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The new log start offset.</returns>
    public async Task<long> DeleteMessagesAsync(
        string topic,
        int partition,
        long? beforeOffset,
        CancellationToken cancellationToken = default
    )
    {
        DeleteMessagesRequest request = new() { Topic = topic, Partition = partition };
        if (beforeOffset is { } before)
        {
            request.BeforeOffset = before;
        }

        return (await DeleteMessagesAsync(request, cancellationToken).ConfigureAwait(false)).LogStartOffset;
    }

    /// <summary>
    /// Deletes the messages of a partition before an offset. A dry run returns a plan and changes nothing. A request with a plan id applies
    /// exactly that plan. Also fails with PreconditionFailed if the plan is out of date.
    /// </summary>
    /// <param name="request">The partition and the first offset to keep.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public Task<DeleteMessagesResponse> DeleteMessagesAsync(DeleteMessagesRequest request, CancellationToken cancellationToken = default) =>
        caller.CallAsync(
            "DeleteMessages",
            request,
            DeleteMessagesResponse.Parser,
            isRepeatable: request.HasBeforeOffset || request.DryRun,
            cancellationToken
        );

    /// <summary>
    /// Permanently deletes all messages of a topic, including leased and delayed messages. Recurring schedules are kept. Error codes:
    /// UnknownTopic, PreconditionFailed for a compacted topic or while a transaction stays open.
    /// </summary>
    /// <param name="topic">The topic name.</param>
    /// <param name="dryRun">True to count the messages without purging them.</param>
    /// <param name="planned">The result of a dry run. If given, the messages published since that dry run are kept.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<IReadOnlyList<PartitionPurge>> PurgeTopicAsync(
        string topic,
        bool dryRun = false,
        IReadOnlyList<PartitionPurge>? planned = null,
        CancellationToken cancellationToken = default
    )
    {
        GroupsPurgeTopicRequest request = new()
        {
            Topic = topic,
            DryRun = dryRun,
            Planned = { PartitionPurge.ToWire(planned) },
        };
        bool isRepeatable = dryRun || planned is not null;
        GroupsPurgeTopicResponse response = await caller
            .CallAsync("/goqueue.v1.Groups/PurgeTopic", request, GroupsPurgeTopicResponse.Parser, isRepeatable, cancellationToken)
            .ConfigureAwait(false);
        return [.. response.Partitions.Select(PartitionPurge.FromWire)];
    }

    /// <summary>
    /// Counts the messages in a partition, excluding the broker's internal records, which also use offsets. Error codes: UnknownTopic,
    /// UnknownPartition, NotLeader, OffsetNotAvailable.
    /// </summary>
    /// <param name="topic">The topic name.</param>
    /// <param name="partition">The partition number.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<long> CountMessagesAsync(string topic, int partition, CancellationToken cancellationToken = default) => (
            await GetOffsetsAsync(
                    new GetOffsetsRequest
                    {
                        Topic = topic,
                        Partition = partition,
                        CountMessages = true,
                    },
                    cancellationToken
                )
                .ConfigureAwait(false)
        ).Messages!.Value;

    internal async Task<PartitionOffsets> GetOffsetsAsync(GetOffsetsRequest request, CancellationToken cancellationToken) =>
        (await GetOffsetsAndEpochAsync(request, cancellationToken).ConfigureAwait(false)).Offsets;

    private async Task<(PartitionOffsets Offsets, GetOffsetsResponse Response)> GetOffsetsAndEpochAsync(
        GetOffsetsRequest request,
        CancellationToken cancellationToken
    )
    {
        GetOffsetsResponse response = await caller
            .CallAsync("GetOffsets", request, GetOffsetsResponse.Parser, isRepeatable: true, cancellationToken)
            .ConfigureAwait(false);
        PartitionOffsets offsets = new(
            response.LogStartOffset,
            response.HighWatermark,
            response.HasOffsetForTime ? response.OffsetForTime : null
        )
        {
            LastStable = response.HasLastStableOffset ? response.LastStableOffset : response.HighWatermark, // a server without transactions
            // an older server does not count
            Messages =
                response.HasMessages ? response.Messages
                : request.CountMessages ? response.HighWatermark - response.LogStartOffset
                : null,
        };
        return (offsets, response);
    }

    /// <summary>A fresh identity for an idempotent producer.</summary>
    internal async Task<(long Id, short Epoch)> InitProducerAsync(CancellationToken cancellationToken)
    {
        InitProducerResponse response = await caller
            .CallAsync("InitProducer", new InitProducerRequest(), InitProducerResponse.Parser, isRepeatable: true, cancellationToken)
            .ConfigureAwait(false);
        return (response.ProducerId, checked((short)response.ProducerEpoch));
    }
}
