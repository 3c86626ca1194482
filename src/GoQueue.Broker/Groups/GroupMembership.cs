using GoQueue.Broker.Controller;
using GoQueue.Core;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Groups.Assigning;
using GoQueue.Metadata.Topics;
using GoQueue.Replication;

namespace GoQueue.Broker.Groups;

/// <summary>
/// Who is in a group and who reads which partition, on any node. Answers come from the metadata here, once it shows what the group's coordinator did.
/// </summary>
public sealed partial class GroupMembership
{
    /// <summary>A group that is used without members says so this often in the time it would be kept.</summary>
    private const int UsesNotedPerRetention = 7;

    /// <summary>At the least, however short the session.</summary>
    private const int BeatsPerSession = 3;

    /// <summary>Times that somebody else may change a group just before this node does.</summary>
    private const int MostRefusals = 10;

    private static readonly TimeSpan RestartPause = TimeSpan.FromSeconds(1);

    private readonly GroupOptions options;
    private readonly BrokerEnvironment environment;
    private readonly IMetadataLog metadata;
    private readonly Coordinators coordinators;
    private readonly GroupWatches watches = new();
    private readonly GroupCoordinator coordinator;
    private readonly GroupCalls calls;
    private readonly CancellationTokenSource stopping = new();
    private readonly IdleGroups idle;
    private readonly GroupCreations creations;
    private readonly Task coordinating;
    private readonly Task cleaning;

    private GroupMembership(NodeId self, GroupOptions options, BrokerEnvironment environment, IMetadataLog metadata, ReplicaOptions replica)
    {
        this.options = options;
        this.environment = environment;
        this.metadata = metadata;
        coordinators = new Coordinators(self);
        coordinator = new GroupCoordinator(self, options, environment, metadata, coordinators, watches, replica);
        calls = new GroupCalls(self, options, environment, metadata, coordinators, coordinator);
        creations = new GroupCreations(metadata, stopping.Token);
        idle = new IdleGroups(self, options, environment, metadata, coordinators);
        coordinating = KeepRunningAsync(coordinator.RunAsync);
        cleaning = KeepRunningAsync(idle.RunAsync);
    }

    /// <summary>From now on this node coordinates the groups that are its own, and answers other nodes.</summary>
    /// <param name="replica">For the bugs that tests plant.</param>
    public static GroupMembership Start(NodeId self, GroupOptions options, BrokerEnvironment environment, IMetadataLog metadata, ReplicaOptions replica) =>
        new(self, options, environment, metadata, replica);

    internal int MaxInFlight => options.MaxInFlight;

    /// <summary>Names who knows the positions of a group that nobody uses.</summary>
    /// <param name="wouldRepeat">Whether a consumer that comes back would get messages again if the group were deleted.</param>
    /// <param name="deleted">Makes the partitions forget them.</param>
    public void OnIdleGroup(Func<GroupImage, CancellationToken, Task<bool>> wouldRepeat, Func<GroupImage, CancellationToken, Task> deleted) => (idle.WouldRepeat, idle.Deleted) = (wouldRepeat, deleted);

    /// <summary>Makes the group when there is none. Codes: InvalidGroupName, InvalidArgument, UnknownTopic, GroupTypeMismatch, DuplicateInstance, Overloaded, MetadataUnavailable.</summary>
    public async ValueTask<Result<Membership>> JoinAsync(JoinRequest request, CancellationToken cancellationToken)
    {
        if (metadata.Image.ValidateGroupName(request.Group) is { } wrongName)
        {
            return wrongName;
        }

        if (request.JoinId is { Length: 0 or > JoinId.MaxLength })
        {
            return new Error(ErrorCode.InvalidArgument, $"the join id must have 1 to {JoinId.MaxLength} characters, not {request.JoinId.Length}");
        }

        if (request.Topics.Count == 0 != request.IsAssignedByMembers)
        {
            return new Error(ErrorCode.InvalidArgument, $"a member must subscribe to 1 to {MemberImage.MaxTopics} topics, not {request.Topics.Count}");
        }

        MemberImage member = new()
        {
            Id = default,
            JoinId = request.JoinId is { } chosen ? JoinId.Of(chosen) : new JoinId(environment.NewId()),
            InstanceId = request.InstanceId,
            ClientHost = MemberOrigin.Join(request.ClientHost, request.Client),
            Topics = [.. request.Topics.Distinct().Order(StringComparer.Ordinal)],
            SessionTimeout = TimeSpan.FromMilliseconds(Math.Floor((request.SessionTimeout ?? options.SessionTimeout).TotalMilliseconds)),
        };
        if ((member.Validate() ?? member.Topics.Select(metadata.Image.ValidateTopicPattern).FirstOrDefault(static wrong => wrong is not null) ?? await FindUnknownTopicAsync(member.Topics, cancellationToken)) is { } refused)
        {
            return refused;
        }

        if (!(await EnsureExistsAsync(request.Group, request.Type, request.Start, request.Assignor, request.Order, cancellationToken)).TryGet(out GroupImage? group, out Error error))
        {
            return error;
        }

        GroupCall.Join join = new(group.Id, metadata.Image.Version, member with { Id = new MemberId(group.Id, 0) });
        if (!(await calls.AskAsync(group.Name, join, cancellationToken)).TryGet(out GroupAnswer answer, out error))
        {
            return error;
        }

        MetadataImage image = await metadata.ReachAsync(answer.MetadataVersion, options.CoordinatorWait, environment.Time, cancellationToken);
        return image.TryGetGroup(group.Id, out GroupImage? joined) && joined.TryGetMember(answer.Member, out _)
            ? new Membership(new MemberId(group.Id, answer.Member).ToString(), joined.Epoch, IntervalOf(member.SessionTimeout), joined.PartitionsOf(answer.Member).Assigned)
            : new Error(ErrorCode.MetadataUnavailable, $"this node has not yet learned that the member joined group {group.Name}; join again");
    }

    /// <summary>Codes: InvalidGroupName, UnknownGroup, UnknownMember, FencedMember, MetadataUnavailable.</summary>
    public async ValueTask<Result<HeartbeatResult>> HeartbeatAsync(HeartbeatRequest request, CancellationToken cancellationToken)
    {
        Result<GroupMember> found = await FindMemberAsync(request.Group, new MemberIdentity(request.Member, request.Epoch), cancellationToken);
        if (!found.TryGet(out GroupMember known, out Error error))
        {
            return error;
        }

        GroupImage group = known.Group;
        int number = known.Member.Id.Number;
        TopicPartition[]? owned = request.Owned is null ? null : [.. request.Owned.Distinct().Order()];
        TopicPartition[] released = owned is null ? [] : [.. group.PartitionsOf(number).Revoked.Where(partition => Array.BinarySearch(owned, partition) < 0)];
        GroupCall.Heartbeat beat = new(group.Id, metadata.Image.Version, number, request.Epoch, released);
        if (!(await calls.AskAsync(group.Name, beat, cancellationToken)).TryGet(out GroupAnswer answer, out error))
        {
            return error;
        }

        await metadata.ReachAsync(answer.MetadataVersion, options.CoordinatorWait, environment.Time, cancellationToken);
        if (owned is not null && request.MaxWait > TimeSpan.Zero)
        {
            TimeSpan interval = IntervalOf(known.Member.SessionTimeout);
            TimeSpan atMost = request.MaxWait < interval ? request.MaxWait : interval;
            TaskCompletionSource woken = new(TaskCreationOptions.RunContinuationsAsynchronously);
            using IDisposable watch = Watch(group.Id, now => !now.TryGetMember(number, out _) || !now.PartitionsOf(number).Assigned.SequenceEqual(owned), woken);
            await woken.CompletedAsync(atMost, environment.Time, cancellationToken);
            cancellationToken.ThrowIfCancellationRequested();
        }

        if (!metadata.Image.TryGetGroup(group.Id, out GroupImage? now))
        {
            return new Error(ErrorCode.UnknownGroup, $"group {group.Name} was deleted");
        }

        MemberPartitions has = now.PartitionsOf(number);
        return now.FindMember(request.Member).TryGet(out _, out error)
            ? new HeartbeatResult(now.Epoch, has.Assigned, owned is null ? has.Revoked : [.. owned.Except(has.Assigned)])
            : error;
    }

    /// <summary>Completes the source when the group has news, or is gone. Dispose it to stop watching.</summary>
    internal IDisposable Watch(GroupId group, Func<GroupImage, bool> hasNews, TaskCompletionSource woken) => watches.Begin(metadata, group, hasNews, woken);

    /// <summary>None when done. A static member keeps its partitions until its session is over. Codes: InvalidGroupName, UnknownGroup, UnknownMember, FencedMember (it is out already).</summary>
    public async ValueTask<Error> LeaveAsync(string group, string member, CancellationToken cancellationToken)
    {
        if (!(await FindMemberAsync(group, new MemberIdentity(member, 0), cancellationToken)).TryGet(out GroupMember known, out Error error))
        {
            return error;
        }

        error = (await calls.AskAsync(group, new GroupCall.Leave(known.Group.Id, metadata.Image.Version, known.Member.Id.Number), cancellationToken)).Error;
        if (error.Code == ErrorCode.None && known.Member.InstanceId is null)
        {
            await SeeLeavingAsync(known, cancellationToken);
        }

        return error;
    }

    /// <summary>
    /// The group of this name, made when there is none. Whoever uses a group without being a member asks here each time, which keeps the group from being taken for
    /// idle. Codes: InvalidGroupName, GroupTypeMismatch, MetadataUnavailable.
    /// </summary>
    public async ValueTask<Result<GroupImage>> EnsureExistsAsync(string name, GroupType type, GroupStart start, Assignor assignor, GroupOrder? order, CancellationToken cancellationToken)
    {
        if (!metadata.Image.FindGroup(name).TryGet(out GroupImage? group, out Error error))
        {
            if (error.Code != ErrorCode.UnknownGroup)
            {
                return error;
            }

            CreateGroupCommand create = new(new GroupId(environment.NewId()), name, type, assignor, start, UnixMillis.From(environment.Time)) { Order = order ?? GroupOrder.None };
            Result<MetadataOutcome> made = await creations.CreateAsync(create, cancellationToken);
            if (!made.IsOk && made.Error.Code != ErrorCode.PreconditionFailed)
            {
                return made.Error;
            }

            if (!metadata.Image.FindGroup(name).TryGet(out group, out error)) // what this node made, or somebody else a moment before
            {
                return made.IsOk ? error : made.Error;
            }
        }

        if (Refuse(group, type, assignor, order) is { } otherwise)
        {
            return otherwise;
        }

        await NoteUseAsync(group, cancellationToken);
        return group;
    }

    /// <summary>Somebody who is no member uses the group: it is not idle. Costs something once in a while only. <see cref="EnsureExistsAsync"/> does it too.</summary>
    public async ValueTask NoteUseAsync(GroupImage group, CancellationToken cancellationToken)
    {
        UnixMillis now = UnixMillis.From(environment.Time);
        if (group.Members.Count == 0 && now.Value - group.LastUsed.Value > options.IdleRetention.TotalMilliseconds / UsesNotedPerRetention)
        {
            await metadata.ProposeAsync(new AlterGroupCommand(group.Id, GroupChange.Use, now), cancellationToken); // best effort: the next use says it again
        }
    }

    /// <summary>
    /// The group, or a refusal that holds: what this node knows may be old, so "there is none" is said only after a read of the quorum. Codes: InvalidGroupName,
    /// UnknownGroup, MetadataUnavailable.
    /// </summary>
    public async ValueTask<Result<GroupImage>> FindAsync(string name, CancellationToken cancellationToken)
    {
        Result<GroupImage> known = metadata.Image.FindGroup(name);
        return known.IsOk || known.Error.Code != ErrorCode.UnknownGroup ? known
            : await environment.CatchUpAsync(cancellationToken) is { } unsure ? unsure
            : metadata.Image.FindGroup(name);
    }

    /// <summary>
    /// A member as new as the epoch that it was told, with what it may read now. Codes: InvalidGroupName, UnknownGroup, UnknownMember, FencedMember, MetadataUnavailable.
    /// </summary>
    public async ValueTask<Result<GroupMember>> FindMemberAsync(string group, MemberIdentity identity, CancellationToken cancellationToken)
    {
        Result<GroupMember> known = Find(group, identity);
        return known.IsOk || known.Error.Code == ErrorCode.InvalidGroupName ? known
            : await environment.CatchUpAsync(cancellationToken) is { } unsure ? unsure
            : Find(group, identity);
    }

    /// <summary>None when the quorum says that the partitions have the same owners as in that image: whoever gets them later finds what was written before. Codes: FencedMember, MetadataUnavailable.</summary>
    public async ValueTask<Error> ConfirmOwnersAsync(GroupImage before, IEnumerable<TopicPartition> partitions, CancellationToken cancellationToken) =>
        await environment.CatchUpAsync(cancellationToken) is { } unsure ? unsure
        : metadata.Image.TryGetGroup(before.Id, out GroupImage? now) && partitions.All(partition => now.OwnerOf(partition).Member == before.OwnerOf(partition).Member) ? default
        : new Error(ErrorCode.FencedMember, $"a partition of group {before.Name} was concurrently reassigned to another member");

    /// <summary>None when done. Codes: InvalidGroupName, UnknownGroup, MetadataUnavailable.</summary>
    public async ValueTask<Error> PauseAsync(string name, bool isPaused, CancellationToken cancellationToken)
    {
        if (!(await FindAsync(name, cancellationToken)).TryGet(out GroupImage? group, out Error error))
        {
            return error;
        }

        GroupChange change = isPaused ? GroupChange.Pause : GroupChange.Resume;
        return (await metadata.DecideAsync(new AlterGroupCommand(group.Id, change, UnixMillis.From(environment.Time)), cancellationToken)).Error;
    }

    /// <summary>
    /// Puts out every member that has a partition of the topic: it is told so, and joins again. Nobody gets the partitions while the group is paused, so for that time only the caller moves its positions.
    /// Codes: UnknownGroup, PreconditionFailed (members come and go; repeat), MetadataUnavailable.
    /// </summary>
    public async ValueTask<Result<GroupImage>> ReleaseAsync(GroupId id, TopicImage topic, CancellationToken cancellationToken)
    {
        for (int refusals = 0; ;)
        {
            MetadataImage image = metadata.Image;
            if (!image.TryGetGroup(id, out GroupImage? group))
            {
                return new Error(ErrorCode.UnknownGroup, $"no group has the id {id}");
            }

            Dictionary<int, string> owners = topic.Partitions.Select(partition => group.OwnerOf(new TopicPartition(topic.Id, partition.Index)))
                .Where(static owner => !owner.IsNobody).Select(static owner => owner.Member).Distinct().Take(RebalanceGroupCommand.MaxItems).ToDictionary(static member => member, _ => $"released {topic.Name} for an offset reset");
            if (owners.Count == 0 || RebalancePlan.Next(image, group, new MembershipChange { Left = owners }, UnixMillis.From(environment.Time)) is not { } command)
            {
                return group;
            }

            Error refused = (await metadata.DecideAsync(command, cancellationToken)).Error;
            if (refused.Code != ErrorCode.None && (refused.Code != ErrorCode.PreconditionFailed || ++refusals == MostRefusals))
            {
                return refused;
            }
        }
    }

    /// <summary>Answers the group as it was; its positions in the partitions are for the caller to forget. Codes: InvalidGroupName, UnknownGroup, GroupNotEmpty, PreconditionFailed (it is changing; repeat), MetadataUnavailable.</summary>
    public async ValueTask<Result<GroupImage>> DeleteAsync(string name, CancellationToken cancellationToken)
    {
        if (!(await FindAsync(name, cancellationToken)).TryGet(out GroupImage? group, out Error error))
        {
            return error;
        }

        Result<MetadataOutcome> deleted = await metadata.DecideAsync(new DeleteGroupCommand(group.Id, group.Version), cancellationToken);
        return deleted.IsOk ? group : deleted.Error;
    }

    /// <summary>Answers who waits, and stops coordinating; others take over. Idempotent.</summary>
    internal async Task CloseAsync()
    {
        stopping.Cancel();
        await coordinating;
        await cleaning;
    }

    /// <summary>A caller that counts on something which the group was not made with is told, instead of working on without it.</summary>
    private static Error? Refuse(GroupImage group, GroupType type, Assignor assignor, GroupOrder? order)
    {
        string? wrong = group.Type != type ? $"is {group.Type}, not {type}; use its type or another name"
            : assignor == Assignor.Single && group.Assignor != Assignor.Single ? $"distributes partitions among all members ({group.Assignor}) and has no single active consumer; the assignor is fixed when a group is created"
            : order == GroupOrder.Key && group.Order != GroupOrder.Key ? "does not use key ordering; the ordering is fixed when a group is created"
            : order == GroupOrder.None && group.Order != GroupOrder.None ? "uses key ordering, but the request specifies none; the ordering is fixed when a group is created"
            : null;
        return wrong is null ? null : new Error(ErrorCode.GroupTypeMismatch, $"group {group.Name} {wrong}");
    }

    /// <summary>Who beats that often is not out when one heartbeat is lost.</summary>
    private TimeSpan IntervalOf(TimeSpan session) => session / BeatsPerSession < options.HeartbeatInterval ? session / BeatsPerSession : options.HeartbeatInterval;

    /// <summary>Returns when this node knows that the member is out, so that the caller's next request, such as deleting the group, finds it so.</summary>
    private async ValueTask SeeLeavingAsync(GroupMember member, CancellationToken cancellationToken)
    {
        long started = environment.Time.GetTimestamp();
        MetadataImage image = metadata.Image;
        while (image.TryGetGroup(member.Group.Id, out GroupImage? group) && group.TryGetMember(member.Member.Id.Number, out _)
            && options.CoordinatorWait - environment.Time.GetElapsedTime(started) is { Ticks: > 0 } left
            && await metadata.TryReachAsync(image.Version + 1, left, environment.Time, cancellationToken))
        {
            image = metadata.Image;
        }
    }

    private Result<GroupMember> Find(string name, MemberIdentity identity)
    {
        if (!metadata.Image.FindGroup(name).TryGet(out GroupImage? group, out Error error) || !group.FindMember(identity.Member).TryGet(out MemberImage? member, out error))
        {
            return error;
        }

        return identity.Epoch <= group.Epoch
            ? new GroupMember(group, member)
            : new Error(ErrorCode.FencedMember, $"member {identity.Member} sent epoch {identity.Epoch}, but group {name} is at epoch {group.Epoch}; join again");
    }

    private async ValueTask<Error?> FindUnknownTopicAsync(IReadOnlyList<string> topics, CancellationToken cancellationToken)
    {
        if (topics.All(IsThere))
        {
            return null;
        }

        if (await environment.CatchUpAsync(cancellationToken) is { } unsure)
        {
            return unsure;
        }

        return topics.FirstOrDefault(topic => !IsThere(topic)) is { } unknown ? new Error(ErrorCode.UnknownTopic, $"topic '{unknown}' does not exist") : null;
    }

    /// <summary>A pattern may wait for its first topic.</summary>
    private bool IsThere(string topic) => TopicPattern.IsOne(topic) || metadata.Image.TryGetTopic(topic, out _);

    /// <summary>A failure is one of ours: it is said, and the loop begins anew after a pause.</summary>
    private async Task KeepRunningAsync(Func<CancellationToken, Task> run)
    {
        while (!stopping.IsCancellationRequested)
        {
            try
            {
                await run(stopping.Token);
            }
            catch (Exception end) when (end is OperationCanceledException or ObjectDisposedException && stopping.IsCancellationRequested)
            {
                return;
            }
            catch (Exception failure)
            {
                Log.CoordinatingFailed(environment.Logger, failure);
                await Task.Delay(RestartPause, environment.Time, CancellationToken.None);
            }
        }
    }
}
