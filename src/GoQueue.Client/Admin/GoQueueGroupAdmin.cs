using Google.Protobuf;
using GoQueue.Client.Groups;
using GoQueue.Client.Telemetry;
using GoQueue.Client.Transport;
using GoQueue.Contracts.V1;

namespace GoQueue.Client;

/// <summary>
/// Manages consumer groups. Each method makes one call to any node within <see cref="GoQueueClientOptions.RequestTimeout"/>. This class is
/// thread-safe. Failures throw <see cref="GoQueueException"/>. A cancelled token throws <see cref="OperationCanceledException"/>, and the
/// call may still take effect.
/// </summary>
public sealed class GoQueueGroupAdmin : IGoQueueGroupAdmin
{
    private const string Service = "/goqueue.v1.Groups/";

    private readonly ClusterCaller caller;

    internal GoQueueGroupAdmin(ClusterCaller caller)
    {
        this.caller = caller;
    }

    /// <summary>
    /// Creates a declared group and fixes its start position in every partition of its topics. Error codes: GroupAlreadyExists,
    /// UnknownTopic, InvalidConfiguration.
    /// </summary>
    /// <param name="group">The group with its topics and settings.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<ConsumerGroupDefinition> CreateAsync(ConsumerGroupDefinition group, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(group);
        GroupsCreateRequest request = new() { Definition = GroupDefinitionMapping.ToWire(group) };
        GroupsCreateResponse response = await CallAsync(
                "Create",
                request,
                GroupsCreateResponse.Parser,
                cancellationToken,
                isRepeatable: false
            )
            .ConfigureAwait(false);
        return GroupDefinitionMapping.FromWire(response.Definition);
    }

    /// <summary>
    /// Creates a group, or replaces its settings unless <see cref="ConsumerGroupDefinition.Merge"/> is set. Idempotent, so an application
    /// can call it at startup. An existing group keeps its offsets. A client with a logger first reads the settings, and logs those that
    /// change. Error codes: GroupTypeMismatch, UnknownTopic, InvalidConfiguration.
    /// </summary>
    /// <param name="group">The group with its topics and settings.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<ConsumerGroupDefinition> DeclareAsync(ConsumerGroupDefinition group, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(group);
        GroupsDeclareRequest request = new() { Definition = GroupDefinitionMapping.ToWire(group) };
        ClientLog log = caller.Nodes.Log;
        ConsumerGroupSettings? before = log.LogsGroupChanges
            ? await FindSettingsAsync(group.Name, cancellationToken).ConfigureAwait(false)
            : null;
        GroupsDeclareResponse response = await CallAsync("Declare", request, GroupsDeclareResponse.Parser, cancellationToken)
            .ConfigureAwait(false);
        ConsumerGroupDefinition declared = GroupDefinitionMapping.FromWire(response.Definition);
        if (log.LogsGroupChanges && GroupChanges.Describe(before, declared.Settings) is { Length: > 0 } changes)
        {
            log.GroupChanged(group.Name, changes);
        }

        return declared;
    }

    /// <summary>Changes some settings of a group. Error codes: UnknownGroup, UnknownTopic, InvalidConfiguration.</summary>
    /// <param name="group">The group name.</param>
    /// <param name="changes">The new values. Null settings and empty lists are unchanged.</param>
    /// <param name="unset">The settings to remove, by their names in the REST API, such as <c>maxAttempts</c>.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<ConsumerGroupDefinition> AlterAsync(
        string group,
        ConsumerGroupSettings changes,
        IEnumerable<string>? unset = null,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(changes);
        GroupsAlterRequest request = new() { Group = group, Settings = GroupDefinitionMapping.ToWire(changes) };
        request.Unset.AddRange(unset ?? []);
        GroupsAlterResponse response = await CallAsync("Alter", request, GroupsAlterResponse.Parser, cancellationToken)
            .ConfigureAwait(false);
        return GroupDefinitionMapping.FromWire(response.Definition);
    }

    /// <summary>Lists all groups, ordered by name.</summary>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public Task<IReadOnlyList<ConsumerGroup>> ListAsync(CancellationToken cancellationToken = default) =>
        ListAsync(string.Empty, cancellationToken);

    /// <summary>Lists the groups whose names contain a text.</summary>
    /// <param name="search">The text to match, ignoring case.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<IReadOnlyList<ConsumerGroup>> ListAsync(string search, CancellationToken cancellationToken = default) =>
        [
            .. (
                await CallAsync("List", new GroupsListRequest { Search = search }, GroupsListResponse.Parser, cancellationToken)
                    .ConfigureAwait(false)
            ).Groups.Select(GroupMapping.FromWire),
        ];

    /// <summary>Describes a group with its members and its offset and lag in each partition. Error codes: UnknownGroup.</summary>
    /// <param name="group">The group name.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<ConsumerGroupDescription> DescribeAsync(string group, CancellationToken cancellationToken = default) =>
        GroupMapping.FromWire(
            await CallAsync("Describe", new GroupsDescribeRequest { Group = group }, GroupsDescribeResponse.Parser, cancellationToken)
                .ConfigureAwait(false)
        );

    /// <summary>Reports the delivery state of one message in a group. Error codes: UnknownGroup, UnknownTopic, UnknownPartition.</summary>
    /// <param name="group">The group name.</param>
    /// <param name="partition">The message's partition.</param>
    /// <param name="offset">The message's offset.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<ConsumerGroupMessage> DescribeMessageAsync(
        string group,
        PartitionName partition,
        long offset,
        CancellationToken cancellationToken = default
    ) =>
        GroupMapping.FromWire(
            await CallAsync(
                    "DescribeMessage",
                    new GroupsDescribeMessageRequest
                    {
                        Group = group,
                        Topic = partition.Topic,
                        Partition = partition.Partition,
                        Offset = offset,
                    },
                    GroupsDescribeMessageResponse.Parser,
                    cancellationToken
                )
                .ConfigureAwait(false)
        );

    /// <summary>Reports the backlog of each priority, by partition and group. Error codes: UnknownTopic, UnknownGroup.</summary>
    /// <param name="topic">The topic, or null for all topics except dead-letter topics.</param>
    /// <param name="group">The group, or null for all groups.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<IReadOnlyList<PriorityStatistics>> GetPrioritiesAsync(
        string? topic = null,
        string? group = null,
        CancellationToken cancellationToken = default
    )
    {
        GroupsPriorityStatsRequest request = new();
        if (topic is not null)
        {
            request.Topic = topic;
        }

        if (group is not null)
        {
            request.Group = group;
        }

        return
        [
            .. (
                await CallAsync("PriorityStats", request, GroupsPriorityStatsResponse.Parser, cancellationToken).ConfigureAwait(false)
            ).Partitions.Select(GroupMapping.FromWire),
        ];
    }

    /// <summary>Deletes a group that has no members, with its committed offsets. Error codes: UnknownGroup, GroupNotEmpty.</summary>
    /// <param name="group">The group name.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public Task DeleteAsync(string group, CancellationToken cancellationToken = default) =>
        CallAsync("Delete", new GroupsDeleteRequest { Group = group }, GroupsDeleteResponse.Parser, cancellationToken, isRepeatable: false);

    /// <summary>
    /// Deletes a group that has no members. A dry run returns a plan and changes nothing. A request with a plan id applies exactly that
    /// plan. Also fails with PreconditionFailed if the group's offsets have changed since the plan.
    /// </summary>
    /// <param name="request">The group, with an optional dry-run flag or plan id.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public Task<GroupsDeleteResponse> DeleteAsync(GroupsDeleteRequest request, CancellationToken cancellationToken = default) =>
        CallAsync("Delete", request, GroupsDeleteResponse.Parser, cancellationToken, isRepeatable: false);

    /// <summary>
    /// Resets the offsets of a group that has no members in one topic, or previews the reset. Resetting to an earlier offset redelivers the
    /// messages that were processed after it. Error codes: UnknownGroup, UnknownTopic, UnknownPartition, GroupNotEmpty, OffsetOutOfRange.
    /// </summary>
    /// <param name="group">The group name.</param>
    /// <param name="topic">The topic name.</param>
    /// <param name="to">The position at which the group resumes.</param>
    /// <param name="partition">The partition to reset, or null for all partitions.</param>
    /// <param name="dryRun">True to report the changes without applying them.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<IReadOnlyList<PositionMove>> ResetOffsetsAsync(
        string group,
        string topic,
        StartPosition to,
        int? partition = null,
        bool dryRun = false,
        CancellationToken cancellationToken = default
    )
    {
        GroupsResetOffsetsRequest request = new()
        {
            Group = group,
            Topic = topic,
            DryRun = dryRun,
        };
        if (partition is { } only)
        {
            request.Partition = only;
        }

        switch (to.Kind)
        {
            case StartKind.Offset:
                request.Offset = to.Value;
                break;
            case StartKind.Time:
                request.TimeMs = to.Value;
                break;
            default:
                request.Start = GroupMapping.ToWire(to);
                break;
        }

        return await ResetOffsetsAsync(request, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>
    /// Resets a group's offsets exactly as a dry run reported, or not at all. Its consumers receive no messages during the reset and then
    /// resume from the new offsets. Error codes: PreconditionFailed if the group's offsets have changed since the dry run, and those of the
    /// other overload.
    /// </summary>
    /// <param name="group">The group name.</param>
    /// <param name="topic">The topic name.</param>
    /// <param name="planned">The result of the dry run.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public Task<IReadOnlyList<PositionMove>> ResetOffsetsAsync(
        string group,
        string topic,
        IEnumerable<PositionMove> planned,
        CancellationToken cancellationToken = default
    )
    {
        GroupsResetOffsetsRequest request = new() { Group = group, Topic = topic };
        foreach (PositionMove move in planned)
        {
            PositionChange change = new() { Partition = move.Partition, ToOffset = move.To };
            if (move.From is { } from)
            {
                change.FromOffset = from;
            }

            request.Planned.Add(change);
        }

        return ResetOffsetsAsync(request, cancellationToken);
    }

    private async Task<IReadOnlyList<PositionMove>> ResetOffsetsAsync(
        GroupsResetOffsetsRequest request,
        CancellationToken cancellationToken
    )
    {
        GroupsResetOffsetsResponse response = await CallAsync("ResetOffsets", request, GroupsResetOffsetsResponse.Parser, cancellationToken)
            .ConfigureAwait(false);
        return
        [
            .. response.Partitions.Select(change => new PositionMove(
                change.Partition,
                change.HasFromOffset ? change.FromOffset : null,
                change.ToOffset
            )),
        ];
    }

    /// <summary>
    /// Commits offsets without joining the group, which marks all earlier messages as processed. Offsets only move forward. Creates the
    /// group if it does not exist. Error codes: FencedMember while the group has members, UnknownTopic, UnknownPartition, OffsetOutOfRange.
    /// </summary>
    /// <param name="group">The group name.</param>
    /// <param name="positions">The next offset to read, by partition.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public Task CommitAsync(
        string group,
        IReadOnlyDictionary<PartitionName, long> positions,
        CancellationToken cancellationToken = default
    ) => CommitAsync(group, positions, ConsumerGroupType.Exclusive, cancellationToken);

    /// <inheritdoc cref="CommitAsync(string, IReadOnlyDictionary{PartitionName, long}, CancellationToken)"/>
    /// <param name="group">The group name.</param>
    /// <param name="positions">The next offset to read, by partition.</param>
    /// <param name="type">The group type, if this call creates the group.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public Task CommitAsync(
        string group,
        IReadOnlyDictionary<PartitionName, long> positions,
        ConsumerGroupType type,
        CancellationToken cancellationToken = default
    )
    {
        GroupsCommitRequest request = new()
        {
            Group = group,
            Type = type == ConsumerGroupType.Shared ? GroupType.Shared : GroupType.Exclusive,
        };
        request.Offsets.Add(
            positions.Select(position => new CommittedOffset
            {
                Topic = position.Key.Topic,
                Partition = position.Key.Partition,
                Offset = position.Value,
            })
        );
        return CallAsync("Commit", request, GroupsCommitResponse.Parser, cancellationToken);
    }

    /// <summary>Commits offsets with all options of the request, such as Kafka's commit metadata.</summary>
    /// <param name="request">The group and its offsets.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public Task<GroupsCommitResponse> CommitAsync(GroupsCommitRequest request, CancellationToken cancellationToken = default) =>
        CallAsync("Commit", request, GroupsCommitResponse.Parser, cancellationToken);

    /// <summary>
    /// Pauses a group. It receives no messages until it is resumed, but its consumers can still settle leased messages. Error codes:
    /// UnknownGroup.
    /// </summary>
    /// <param name="group">The group name.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public Task PauseAsync(string group, CancellationToken cancellationToken = default) =>
        CallAsync("Pause", new GroupsPauseRequest { Group = group }, GroupsPauseResponse.Parser, cancellationToken);

    /// <summary>
    /// Pauses or resumes a group. A dry run reports how many consumers are affected. Error codes: UnknownGroup, PreconditionFailed.
    /// </summary>
    /// <param name="request">The group, with an optional dry-run flag or plan id.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public Task<GroupsPauseResponse> PauseAsync(GroupsPauseRequest request, CancellationToken cancellationToken = default) =>
        CallAsync("Pause", request, GroupsPauseResponse.Parser, cancellationToken);

    /// <summary>
    /// Discards a group's backlog in one topic, including leased and delayed messages. Other groups are not affected. Error codes:
    /// UnknownGroup, UnknownTopic, PreconditionFailed while a transaction stays open.
    /// </summary>
    /// <param name="group">The group name.</param>
    /// <param name="topic">The topic name.</param>
    /// <param name="dryRun">True to count the messages without purging them.</param>
    /// <param name="planned">The result of a dry run. If given, the messages published since that dry run are kept.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<IReadOnlyList<PartitionPurge>> PurgeAsync(
        string group,
        string topic,
        bool dryRun = false,
        IReadOnlyList<PartitionPurge>? planned = null,
        CancellationToken cancellationToken = default
    )
    {
        GroupsPurgeRequest request = new()
        {
            Group = group,
            Topic = topic,
            DryRun = dryRun,
            Planned = { PartitionPurge.ToWire(planned) },
        };
        bool isRepeatable = dryRun || planned is not null;
        GroupsPurgeResponse response = await caller
            .CallAsync("/goqueue.v1.Groups/Purge", request, GroupsPurgeResponse.Parser, isRepeatable, cancellationToken)
            .ConfigureAwait(false);
        return [.. response.Partitions.Select(PartitionPurge.FromWire)];
    }

    /// <summary>Resumes delivery to a paused group. Error codes: UnknownGroup.</summary>
    /// <param name="group">The group name.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public Task ResumeAsync(string group, CancellationToken cancellationToken = default) =>
        CallAsync("Pause", new GroupsPauseRequest { Group = group, Resume = true }, GroupsPauseResponse.Parser, cancellationToken);

    private Task<TResponse> CallAsync<TResponse>(
        string method,
        IMessage request,
        MessageParser<TResponse> parser,
        CancellationToken cancellationToken,
        bool isRepeatable = true
    )
        where TResponse : IMessage<TResponse> => caller.CallAsync(Service + method, request, parser, isRepeatable, cancellationToken);

    /// <summary>Returns null if the group is not declared or cannot be read. Logging must not make a declaration fail.</summary>
    private async Task<ConsumerGroupSettings?> FindSettingsAsync(string group, CancellationToken cancellationToken)
    {
        try
        {
            ConsumerGroupDescription description = await DescribeAsync(group, cancellationToken).ConfigureAwait(false);
            return description.Settings;
        }
        catch (GoQueueException)
        {
            return null;
        }
    }
}
