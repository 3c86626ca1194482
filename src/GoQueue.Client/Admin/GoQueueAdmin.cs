using GoQueue.Client.Transport;
using GoQueue.Contracts.V1;

namespace GoQueue.Client;

/// <summary>
/// Topics and offsets. Every method makes one call within <see cref="GoQueueClientOptions.RequestTimeout"/>, at
/// any node, at another one when that cannot be reached, and is safe to use from any thread.
/// Failures are <see cref="GoQueueException"/>; a cancelled token throws <see cref="OperationCanceledException"/>, and the call may still take effect.
/// </summary>
public sealed class GoQueueAdmin
{
    private readonly ClusterCaller caller;

    internal GoQueueAdmin(ClusterCaller caller)
    {
        this.caller = caller;
    }

    /// <summary>Creates a topic. Codes: InvalidTopicName, TopicAlreadyExists, InvalidPartitionCount, InvalidConfiguration.</summary>
    /// <param name="name">1 to 249 characters of <c>A-Z a-z 0-9 . _ -</c>.</param>
    /// <param name="partitions">1 to 10000; 0 for the server's default, 3.</param>
    /// <param name="configuration">Settings; null fields take the server's defaults.</param>
    /// <param name="cancellationToken">Stops waiting.</param>
    public async Task<TopicDescription> CreateTopicAsync(
        string name, int partitions = 0, TopicConfiguration? configuration = null, CancellationToken cancellationToken = default)
    {
        CreateTopicRequest request = new() { Name = name, Partitions = partitions, Settings = TopicMapping.ToWire(configuration) };
        CreateTopicResponse answer = await caller.CallAsync("CreateTopic", request, CreateTopicResponse.Parser, isRepeatable: false, cancellationToken).ConfigureAwait(false);
        return TopicMapping.FromWire(answer.Topic);
    }

    /// <summary>All topics, by name.</summary>
    /// <param name="cancellationToken">Stops waiting.</param>
    public Task<IReadOnlyList<TopicDescription>> ListTopicsAsync(CancellationToken cancellationToken = default) => ListTopicsAsync(string.Empty, cancellationToken);

    /// <summary>Those with a text in their name.</summary>
    /// <param name="search">In any case of letters.</param>
    /// <param name="cancellationToken">Stops waiting.</param>
    public async Task<IReadOnlyList<TopicDescription>> ListTopicsAsync(string search, CancellationToken cancellationToken = default)
    {
        ListTopicsResponse answer =
            await caller.CallAsync("ListTopics", new ListTopicsRequest { Search = search }, ListTopicsResponse.Parser, isRepeatable: true, cancellationToken).ConfigureAwait(false);
        return [.. answer.Topics.Select(TopicMapping.FromWire)];
    }

    /// <summary>A page of topics with how much they hold and how much they are used. Codes: InvalidArgument.</summary>
    /// <param name="request">Which ones, and in which order.</param>
    /// <param name="cancellationToken">Stops waiting.</param>
    public async Task<ListTopicStatsResponse> ListTopicStatsAsync(ListTopicStatsRequest request, CancellationToken cancellationToken = default) =>
        await caller.CallAsync("ListTopicStats", request, ListTopicStatsResponse.Parser, isRepeatable: true, cancellationToken).ConfigureAwait(false);

    /// <summary>One topic. Codes: UnknownTopic.</summary>
    /// <param name="name">Name of the topic.</param>
    /// <param name="cancellationToken">Stops waiting.</param>
    public async Task<TopicDescription> DescribeTopicAsync(string name, CancellationToken cancellationToken = default)
    {
        GetTopicResponse answer =
            await caller.CallAsync("GetTopic", new GetTopicRequest { Name = name }, GetTopicResponse.Parser, isRepeatable: true, cancellationToken).ConfigureAwait(false);
        return TopicMapping.FromWire(answer.Topic) with { Defaults = answer.Defaults is { } defaults ? TopicMapping.FromWire(defaults) : null };
    }

    /// <summary>Changes settings of a topic. Codes: UnknownTopic, InvalidConfiguration, PreconditionFailed.</summary>
    /// <param name="name">Name of the topic.</param>
    /// <param name="changes">What to change; null fields stay as they are.</param>
    /// <param name="expectedVersion">Refuse unless the topic still has this version; null to change it whatever it is.</param>
    /// <param name="cancellationToken">Stops waiting.</param>
    public async Task<TopicDescription> AlterTopicAsync(
        string name, TopicConfiguration changes, long? expectedVersion = null, CancellationToken cancellationToken = default)
    {
        AlterTopicRequest request = new() { Name = name, Settings = TopicMapping.ToWire(changes) };
        if (expectedVersion is { } version)
        {
            request.ExpectedVersion = version;
        }

        AlterTopicResponse answer = await caller.CallAsync("AlterTopic", request, AlterTopicResponse.Parser, isRepeatable: false, cancellationToken).ConfigureAwait(false);
        return TopicMapping.FromWire(answer.Topic);
    }

    /// <summary>What other settings would change; nothing is changed. Codes: UnknownTopic, InvalidConfiguration.</summary>
    /// <param name="name">Name of the topic.</param>
    /// <param name="changes">What to change; null fields stay as they are.</param>
    /// <param name="cancellationToken">Stops waiting.</param>
    public async Task<Plan> PlanTopicAlterationAsync(string name, TopicConfiguration changes, CancellationToken cancellationToken = default) =>
        (await caller.CallAsync("AlterTopic", new AlterTopicRequest { Name = name, Settings = TopicMapping.ToWire(changes), DryRun = true }, AlterTopicResponse.Parser, isRepeatable: true, cancellationToken).ConfigureAwait(false)).Plan;

    /// <summary>Changes settings of a topic just as a plan has shown it, or nothing. Codes: UnknownTopic, PreconditionFailed when it would be something else by now.</summary>
    /// <param name="plan">Its id is enough.</param>
    /// <param name="name">As planned.</param>
    /// <param name="changes">As planned.</param>
    /// <param name="cancellationToken">Stops waiting.</param>
    public async Task<TopicDescription> AlterTopicAsync(Plan plan, string name, TopicConfiguration changes, CancellationToken cancellationToken = default)
    {
        AlterTopicRequest request = new() { Name = name, Settings = TopicMapping.ToWire(changes), Plan = plan.Id };
        return TopicMapping.FromWire((await caller.CallAsync("AlterTopic", request, AlterTopicResponse.Parser, isRepeatable: false, cancellationToken).ConfigureAwait(false)).Topic);
    }

    /// <summary>Gives settings of a topic their defaults back. Codes: UnknownTopic, InvalidConfiguration.</summary>
    /// <param name="name">Name of the topic.</param>
    /// <param name="settings">Their names, such as <c>retentionMs</c>; all of them or nothing.</param>
    /// <param name="cancellationToken">Stops waiting.</param>
    public async Task<TopicDescription> UnsetTopicSettingsAsync(string name, IEnumerable<string> settings, CancellationToken cancellationToken = default)
    {
        AlterTopicRequest request = new() { Name = name, Unset = { settings } };
        AlterTopicResponse answer = await caller.CallAsync("AlterTopic", request, AlterTopicResponse.Parser, isRepeatable: true, cancellationToken).ConfigureAwait(false);
        return TopicMapping.FromWire(answer.Topic);
    }

    /// <summary>
    /// Adds partitions by halving the widest key ranges; keys of a moved half go to another partition from then on. Codes: UnknownTopic,
    /// InvalidPartitionCount, PreconditionFailed.
    /// </summary>
    /// <param name="name">Name of the topic.</param>
    /// <param name="total">Partitions there are to be; more than there are.</param>
    /// <param name="expectedVersion">Refuse unless the topic still has this version; null to change it whatever it is.</param>
    /// <param name="cancellationToken">Stops waiting.</param>
    public async Task<TopicDescription> AddPartitionsAsync(string name, int total, long? expectedVersion = null, CancellationToken cancellationToken = default)
    {
        AddPartitionsRequest request = new() { Name = name, Total = total };
        if (expectedVersion is { } version)
        {
            request.ExpectedVersion = version;
        }

        AddPartitionsResponse answer = await caller.CallAsync("AddPartitions", request, AddPartitionsResponse.Parser, isRepeatable: false, cancellationToken).ConfigureAwait(false);
        return TopicMapping.FromWire(answer.Topic);
    }

    /// <summary>Where more partitions would be, and which keys would go to them; nothing is changed. Codes: UnknownTopic, InvalidPartitionCount.</summary>
    /// <param name="name">Name of the topic.</param>
    /// <param name="total">Partitions there are to be; more than there are.</param>
    /// <param name="cancellationToken">Stops waiting.</param>
    public async Task<Plan> PlanPartitionsAsync(string name, int total, CancellationToken cancellationToken = default) =>
        (await caller.CallAsync("AddPartitions", new AddPartitionsRequest { Name = name, Total = total, DryRun = true }, AddPartitionsResponse.Parser, isRepeatable: true, cancellationToken).ConfigureAwait(false)).Plan;

    /// <summary>Adds partitions just as a plan has shown it, or none. Codes: UnknownTopic, PreconditionFailed when it would be something else by now.</summary>
    /// <param name="plan">Its id is enough.</param>
    /// <param name="name">As planned.</param>
    /// <param name="total">As planned.</param>
    /// <param name="cancellationToken">Stops waiting.</param>
    public async Task<TopicDescription> AddPartitionsAsync(Plan plan, string name, int total, CancellationToken cancellationToken = default)
    {
        AddPartitionsRequest request = new() { Name = name, Total = total, Plan = plan.Id };
        return TopicMapping.FromWire((await caller.CallAsync("AddPartitions", request, AddPartitionsResponse.Parser, isRepeatable: false, cancellationToken).ConfigureAwait(false)).Topic);
    }

    /// <summary>Deletes a topic with all its messages. It can be restored for a time that the cluster sets, a day unless it says otherwise. Codes: UnknownTopic.</summary>
    /// <param name="name">Name of the topic.</param>
    /// <param name="cancellationToken">Stops waiting.</param>
    public async Task DeleteTopicAsync(string name, CancellationToken cancellationToken = default) =>
        await caller.CallAsync("DeleteTopic", new DeleteTopicRequest { Name = name }, DeleteTopicResponse.Parser, isRepeatable: false, cancellationToken).ConfigureAwait(false);

    /// <summary>Deletes a topic as a plan has shown it, and no other one of its name. Codes: UnknownTopic, PreconditionFailed when it was changed meanwhile.</summary>
    /// <param name="plan">Of <see cref="PlanTopicDeletionAsync"/>.</param>
    /// <param name="isForGood">Nothing can be restored, and its disk space is free at once.</param>
    /// <param name="cancellationToken">Stops waiting.</param>
    public async Task DeleteTopicAsync(TopicDeletion plan, bool isForGood = false, CancellationToken cancellationToken = default) =>
        await caller.CallAsync("DeleteTopic", new DeleteTopicRequest { Name = plan.Name, ExpectedVersion = plan.Version, Now = isForGood }, DeleteTopicResponse.Parser, isRepeatable: false, cancellationToken).ConfigureAwait(false);

    /// <summary>What would go with a topic; nothing is deleted. Codes: UnknownTopic.</summary>
    /// <param name="name">Name of the topic.</param>
    /// <param name="cancellationToken">Stops waiting.</param>
    public async Task<TopicDeletion> PlanTopicDeletionAsync(string name, CancellationToken cancellationToken = default) =>
        (await caller.CallAsync("DeleteTopic", new DeleteTopicRequest { Name = name, DryRun = true }, DeleteTopicResponse.Parser, isRepeatable: true, cancellationToken).ConfigureAwait(false)).Plan;

    /// <summary>
    /// Deletes a topic for good: nothing can be restored, and its disk space is free at once. Where no topic has the name, deleted ones that had it go for good. Codes: UnknownTopic.
    /// </summary>
    /// <param name="name">Name of the topic.</param>
    /// <param name="cancellationToken">Stops waiting.</param>
    public async Task EraseTopicAsync(string name, CancellationToken cancellationToken = default) =>
        await caller.CallAsync("DeleteTopic", new DeleteTopicRequest { Name = name, Now = true }, DeleteTopicResponse.Parser, isRepeatable: false, cancellationToken).ConfigureAwait(false);

    /// <summary>Topics that can be restored; the one that was deleted last comes first.</summary>
    /// <param name="cancellationToken">Stops waiting.</param>
    public async Task<IReadOnlyList<DeletedTopicDescription>> ListDeletedTopicsAsync(CancellationToken cancellationToken = default)
    {
        ListDeletedTopicsResponse answer = await caller.CallAsync("ListDeletedTopics", new ListDeletedTopicsRequest(), ListDeletedTopicsResponse.Parser, isRepeatable: true, cancellationToken).ConfigureAwait(false);
        return [.. answer.Topics.Select(DeletedTopicDescription.FromWire)];
    }

    /// <summary>
    /// Brings a deleted topic back with its messages, settings, positions of groups and delayed messages. Codes: UnknownTopic when it was not deleted or is not kept any more, TopicAlreadyExists when the
    /// name is taken.
    /// </summary>
    /// <param name="name">The name that it had.</param>
    /// <param name="newName">The name that it is to have; null for the same.</param>
    /// <param name="id">Which of several with the name; null for the one that was deleted last.</param>
    /// <param name="isDryRun">Answers the same and changes nothing.</param>
    /// <param name="cancellationToken">Stops waiting.</param>
    public async Task<TopicDescription> RestoreTopicAsync(string name, string? newName = null, string? id = null, bool isDryRun = false, CancellationToken cancellationToken = default)
    {
        RestoreTopicRequest request = new() { Topic = name, NewTopic = newName ?? string.Empty, Id = id ?? string.Empty, DryRun = isDryRun };
        RestoreTopicResponse answer = await caller.CallAsync("RestoreTopic", request, RestoreTopicResponse.Parser, isRepeatable: false, cancellationToken).ConfigureAwait(false);
        return TopicMapping.FromWire(answer.Topic);
    }

    /// <summary>Start, end and by-time offset of one partition. Codes: UnknownTopic, UnknownPartition, NotLeader, OffsetNotAvailable.</summary>
    /// <param name="topic">Name of the topic.</param>
    /// <param name="partition">Number of the partition.</param>
    /// <param name="time">Also look up the first message at or after this time.</param>
    /// <param name="cancellationToken">Stops waiting.</param>
    public async Task<PartitionOffsets> GetOffsetsAsync(
        string topic, int partition, DateTimeOffset? time = null, CancellationToken cancellationToken = default)
    {
        GetOffsetsRequest request = new() { Topic = topic, Partition = partition };
        if (time is { } at)
        {
            request.TimeMs = at.ToUnixTimeMilliseconds();
        }

        return await GetOffsetsAsync(request, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>
    /// Deletes the messages of a partition before an offset, for everybody and for good. Messages that wait for their time stay, and so do the positions of groups. Codes: UnknownTopic, UnknownPartition,
    /// OffsetOutOfRange, PreconditionFailed for a compacted topic.
    /// </summary>
    /// <param name="topic">Name of the topic.</param>
    /// <param name="partition">Number of the partition.</param>
    /// <param name="beforeOffset">The first offset that is kept; null keeps none of what is there.</param>
    /// <param name="cancellationToken">Stops waiting.</param>
    /// <returns>Where the partition begins now.</returns>
    public async Task<long> DeleteMessagesAsync(string topic, int partition, long? beforeOffset, CancellationToken cancellationToken = default)
    {
        DeleteMessagesRequest request = new() { Topic = topic, Partition = partition };
        if (beforeOffset is { } before)
        {
            request.BeforeOffset = before;
        }

        return (await DeleteMessagesAsync(request, cancellationToken).ConfigureAwait(false)).LogStartOffset;
    }

    /// <summary>The same; with a dry run it answers a plan and deletes nothing, with the id of that plan it deletes just what was shown. Codes: also PreconditionFailed when that is something else by now.</summary>
    /// <param name="request">The partition, and the first offset that is kept.</param>
    /// <param name="cancellationToken">Stops waiting.</param>
    public Task<DeleteMessagesResponse> DeleteMessagesAsync(DeleteMessagesRequest request, CancellationToken cancellationToken = default) =>
        caller.CallAsync("DeleteMessages", request, DeleteMessagesResponse.Parser, isRepeatable: request.HasBeforeOffset || request.DryRun, cancellationToken);

    /// <summary>Messages that a partition holds; the broker's own records have offsets too, and are not among them. Codes: as for the offsets.</summary>
    /// <param name="topic">Name of the topic.</param>
    /// <param name="partition">Number of the partition.</param>
    /// <param name="cancellationToken">Stops waiting.</param>
    public async Task<long> CountMessagesAsync(string topic, int partition, CancellationToken cancellationToken = default) =>
        (await GetOffsetsAsync(new GetOffsetsRequest { Topic = topic, Partition = partition, CountMessages = true }, cancellationToken).ConfigureAwait(false)).Messages!.Value;

    internal async Task<PartitionOffsets> GetOffsetsAsync(GetOffsetsRequest request, CancellationToken cancellationToken)
    {
        GetOffsetsResponse answer = await caller.CallAsync("GetOffsets", request, GetOffsetsResponse.Parser, isRepeatable: true, cancellationToken).ConfigureAwait(false);
        return new PartitionOffsets(answer.LogStartOffset, answer.HighWatermark, answer.HasOffsetForTime ? answer.OffsetForTime : null)
        {
            LastStable = answer.HasLastStableOffset ? answer.LastStableOffset : answer.HighWatermark, // a server without transactions
            Messages = answer.HasMessages ? answer.Messages : request.CountMessages ? answer.HighWatermark - answer.LogStartOffset : null, // an older server does not count
        };
    }

    /// <summary>A fresh identity for an idempotent producer.</summary>
    internal async Task<(long Id, short Epoch)> InitProducerAsync(CancellationToken cancellationToken)
    {
        InitProducerResponse answer =
            await caller.CallAsync("InitProducer", new InitProducerRequest(), InitProducerResponse.Parser, isRepeatable: true, cancellationToken).ConfigureAwait(false);
        return (answer.ProducerId, checked((short)answer.ProducerEpoch));
    }
}
