using GoQueue.Broker.Delivery.Operations;
using GoQueue.Broker.Delivery.Polling;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Monitoring;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Delivery;

/// <summary>Polling: visits the partitions that the caller may read, and waits if all are empty.</summary>
internal sealed partial class GroupRequests
{
    /// <summary>
    /// Maximum partitions that an idle poll waits on. With more, or with an unresponsive one, it polls again after
    /// <see cref="RecheckInterval"/>.
    /// </summary>
    private const int MaxListened = 64;

    private static readonly TimeSpan RecheckInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>Every Nth poll uses plain round-robin order, so that a partition with urgent messages cannot starve the others.</summary>
    private const int RoundRobinEvery = 8;

    private readonly UnresponsivePartitions unresponsive = new(time);
    private readonly ConsumerLeaseLimits leaseLimits = new(routes, metadata, time);
    private readonly GroupSubscriptions subscriptions = new(routes, metadata);
    private int turn; // round-robin start index

    public async ValueTask<Result<PollResult>> PollAsync(PollRequest request, CancellationToken cancellationToken)
    {
        long started = time.GetTimestamp();
        bool isResumed = request is { IsResumed: true, Member: not null };
        bool hasReturned = false;
        IReadOnlyList<Source>? ready = null;
        while (true)
        {
            if (!(await SourcesAsync(request, cancellationToken)).TryGet(out Sources? sources, out Error refused))
            {
                return refused;
            }

            using ActivityRegistry.PollScope polling = activity.BeginPoll(sources.Group.Id, request.Consumer);
            if (isResumed && sources.IsExclusive)
            {
                if (!hasReturned && await ResumeAsync(sources) is { Code: not ErrorCode.None } unsure)
                {
                    return unsure; // The leases may not have been returned; the caller must retry the resumed poll.
                }

                hasReturned = true;
                sources = sources with { IsResumed = true };
            }

            if (!sources.IsExclusive && !sources.Group.IsPaused && sources.Partitions.Count > 1)
            {
                await SubscribeAsync(sources, request);
            }

            ConsumerLeaseLimit? limit =
                sources.IsExclusive || sources.Group.IsPaused
                    ? null
                    : await leaseLimits.EnterAsync(sources.Group.Id, request.Consumer, sources.MaxInFlight);
            Result<PollResult> polled = sources.Group.IsPaused
                ? sources.ToResult([], request.Received)
                : await WalkAsync(request, sources, limit, ready is null ? sources.Partitions : [.. sources.Partitions.Intersect(ready)]);
            TimeSpan left = request.MaxWait - time.GetElapsedTime(started);
            bool isOver = polled.TryGet(out PollResult? result, out Error error)
                ? result.Partitions.Count > 0
                : !ErrorCodes.IsRetriable(error.Code) || MayHideLeases(error, sources, request);
            if (isOver || left <= TimeSpan.Zero)
            {
                return polled;
            }

            ready = await ListenAsync(request, sources, limit, left, cancellationToken);
        }
    }

    /// <summary>
    /// Returns whether a failure may have leased messages that the member cannot detect as missing. The poll must then fail immediately, so
    /// that the member does not commit past them.
    /// </summary>
    private static bool MayHideLeases(Error failure, Sources sources, PollRequest request) =>
        ErrorCodes.IsOutcomeUnknown(failure.Code) && sources.IsExclusive && request.Received is null;

    private Task SubscribeAsync(Sources sources, PollRequest request) =>
        subscriptions.OpenAsync(
            sources.Group.Id,
            sources.Partitions,
            static source => source.Partition,
            source => sources.LeaseOf(source, request)
        );

    private async ValueTask<Error> ResumeAsync(Sources sources)
    {
        Error failure = default;
        await TaskWaiting.AllAsync(
            sources.Partitions.Select(async source =>
            {
                using OperationReply reply = await routes.OperateAsync(
                    source.Partition,
                    GroupQuery.ReturnLeases(sources.Group.Id),
                    CancellationToken.None
                );
                failure = reply.Error.Code == ErrorCode.None ? failure : reply.Error;
            })
        );
        return failure;
    }

    private async ValueTask<Result<Sources>> SourcesAsync(PollRequest request, CancellationToken cancellationToken)
    {
        if (request.Member is { } member)
        {
            return await MemberSourcesAsync(request.Group, member, cancellationToken);
        }

        IReadOnlyList<string> names = request.Topics ?? [];
        if (names.Count == 0)
        {
            return new Error(ErrorCode.InvalidArgument, "a poll must specify a topic or a group member");
        }

        MetadataImage image = metadata.Image;
        if (
            names.FirstOrDefault(name =>
                !image.TryGetTopic(name, out _) && (!TopicPattern.IsPattern(name) || image.ValidateTopicPattern(name) is not null)
            ) is
            { } unknown
        )
        {
            return image.ValidateTopicPattern(unknown) ?? new Error(ErrorCode.UnknownTopic, $"topic '{unknown}' does not exist");
        }

        Source[] partitions =
        [
            .. TopicPattern
                .Find(image, names)
                .SelectMany(topic =>
                    Partitions(topic)
                        .Where(partition => request.Partitions?.Contains(partition) is not false)
                        .Select(partition => new Source(topic.Name, partition, 0))
                ),
        ];

        Result<GroupImage> known = await membership.EnsureExistsAsync(
            request.Group,
            GroupType.Shared,
            request.Start,
            Assignor.Sticky,
            request.Order,
            cancellationToken
        );
        return known.TryGet(out GroupImage? group, out Error error)
            ? new Sources(metadata.Image, group, 0, partitions, membership.MaxInFlight, request.Visibility)
            {
                MayGrow = names.Any(TopicPattern.IsPattern),
            }
            : error;
    }

    private async ValueTask<Result<Sources>> MemberSourcesAsync(string name, MemberIdentity identity, CancellationToken cancellationToken)
    {
        if (!(await membership.FindMemberAsync(name, identity, cancellationToken)).TryGet(out GroupMember known, out Error error))
        {
            return error;
        }

        GroupImage group = known.Group;
        bool isExclusive = group.Type == GroupType.Exclusive;
        Source[] partitions =
        [
            .. group
                .PartitionsOf(known.Member.Id.Number)
                .Assigned.Select(partition => new Source(
                    NameOf(partition.Topic),
                    partition,
                    isExclusive ? group.OwnerOf(partition).Epoch : 0
                )),
        ];

        // An exclusive member's leases last until reassignment, and it may commit by offset.
        return new Sources(
            metadata.Image,
            group,
            known.Member.Id.Number,
            partitions,
            isExclusive ? int.MaxValue : membership.MaxInFlight,
            isExclusive ? LeaseRequest.Forever : null
        );
    }

    private async ValueTask<Result<PollResult>> WalkAsync(
        PollRequest request,
        Sources sources,
        ConsumerLeaseLimit? limit,
        IReadOnlyList<Source> partitions
    )
    {
        List<PolledPartition> found = [];
        int messages = 0;
        long bytes = 0;
        Error? failure = null;
        bool hasAnswer = partitions.Count == 0;
        partitions = InOrder(request, sources, partitions);
        for (int i = 0; i < partitions.Count && messages < request.MaxMessages && bytes < request.MaxBytes; i++)
        {
            Source source = partitions[i];
            if (unresponsive.Contains(source.Partition, sources.Group.Id))
            {
                failure = unresponsive.StoreFailureOf(source.Partition, sources.Group.Id) ?? failure;
                continue;
            }

            LeaseRequest lease = sources.LeaseOf(source, request) with
            {
                MaxMessages = request.MaxMessages - messages,
                HasMessages = messages > 0 && metadata.Image.Level >= FormatLevel.Two,
                MaxBytes = (int)(request.MaxBytes - bytes),
            };
            (OperationReply response, LeaseReply? leased) = await LeaseAsync(source.Partition, lease, limit);
            using OperationReply reply = response;
            if (leased is null)
            {
                Error reason =
                    reply.Error.Code != ErrorCode.None
                        ? reply.Error
                        : new Error(ErrorCode.Internal, $"the leader of {source.Partition} returned an unexpected response to a poll");
                failure = failure is null || reason.Code == ErrorCode.ObjectStoreUnavailable ? reason : failure;
                if (MayHideLeases(reason, sources, request))
                {
                    new PollResult(found).Dispose();
                    return reason;
                }

                unresponsive.Add(source.Partition, sources.Group.Id, reason);
                continue;
            }

            hasAnswer = true;

            if (leased.Leases.Count > 0)
            {
                found.Add(new PolledPartition(source.Topic, source.Partition, reply.RetainSlices(), leased.Leases, leased.ExpiresAt));
                messages = leased.IsIsolated ? request.MaxMessages : messages + leased.Leases.Sum(lease => lease.Count);
                bytes += reply.Slices.Sum(slice => (long)slice.Length);
            }
        }

        // A leaderless partition does not block the others. Fail only if no partition responded,
        // or if a backlog in an unavailable object store would look like an empty queue.
        return hasAnswer && (found.Count > 0 || failure?.Code != ErrorCode.ObjectStoreUnavailable)
            ? sources.ToResult(found, request.Received)
            : failure ?? new Error(ErrorCode.NotLeader, $"none of the {partitions.Count} partitions has a reachable leader");
    }

    /// <summary>Leases from one partition. Not cancellable, because orphaned leases would block their messages until expiry.</summary>
    /// <returns>The response and its leases, which are null on error.</returns>
    private async ValueTask<(OperationReply Reply, LeaseReply? Leased)> LeaseAsync(
        TopicPartition partition,
        LeaseRequest request,
        ConsumerLeaseLimit? limit
    )
    {
        if (limit is null || LeaderOf(partition) is not { } leader)
        {
            OperationReply reply = await routes.OperateAsync(partition, request.ToOperation(), CancellationToken.None);
            return (reply, reply.Error.Code == ErrorCode.None ? LeaseReply.Read(reply.Body.Span) : null);
        }

        if (await limit.ReserveAsync(leader, request) is not { } fitting)
        {
            return (OperationReply.Of(default), new LeaseReply(UnixMillis.None, []));
        }

        LeaseReply? leased = null;
        try
        {
            (OperationReply reply, leased) = await LeaseAsync(partition, fitting, null);
            return (reply, leased);
        }
        finally
        {
            limit.CompleteReservation(leader, fitting.MaxMessages, leased?.Leases.Sum(static lease => lease.Count) ?? 0);
        }
    }

    private NodeId? LeaderOf(TopicPartition partition) =>
        metadata.Image.TryGetPartition(partition, out PartitionImage? image) ? image.Leader : null;

    /// <summary>Orders partitions round-robin. For unordered groups, local leaders with urgent messages come first.</summary>
    private IReadOnlyList<Source> InOrder(PollRequest request, Sources sources, IReadOnlyList<Source> partitions)
    {
        if (partitions.Count < 2)
        {
            return partitions;
        }

        int first = Interlocked.Increment(ref turn) & int.MaxValue;
        IEnumerable<Source> inTurn = Enumerable.Range(0, partitions.Count).Select(i => partitions[(first + i) % partitions.Count]);
        return first % RoundRobinEvery == 0 || sources.LeaseOf(partitions[0], request).KeepsOrder
            ? [.. inTurn]
            : [.. inTurn.OrderBy(source => rankOf(source.Partition, sources.Group.Id))];
    }

    /// <summary>Waits until a partition may have messages, the assignment changes or the timeout elapses.</summary>
    /// <returns>The partitions to poll, or null for all.</returns>
    private async ValueTask<IReadOnlyList<Source>?> ListenAsync(
        PollRequest request,
        Sources sources,
        ConsumerLeaseLimit? limit,
        TimeSpan left,
        CancellationToken cancellationToken
    )
    {
        using CancellationTokenSource enough = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        bool looksAgain =
            sources.MayGrow
            || limit is { IsFull: true }
            || sources.Partitions.Count > MaxListened
            || sources.Partitions.Any(source => unresponsive.Contains(source.Partition, sources.Group.Id));
        TimeSpan wait = looksAgain && left > RecheckInterval ? RecheckInterval : left;
        int first = Interlocked.Increment(ref turn) & int.MaxValue;
        TaskCompletionSource any = new(TaskCreationOptions.RunContinuationsAsynchronously);
        List<Source> ready = []; // also its own lock
        List<Task> listening = [];
        for (int i = 0; !sources.Group.IsPaused && i < Math.Min(MaxListened, sources.Partitions.Count); i++)
        {
            Source source = sources.Partitions[(first + i) % sources.Partitions.Count];
            LeaseRequest lease = sources.LeaseOf(source, request);
            lease =
                limit is not null && LeaderOf(source.Partition) is { } leader
                    ? lease with
                    {
                        MaxInFlight = limit.WakeThresholdFor(leader),
                    }
                    : lease;
            // waiting on a partition that polls skip would cause a busy loop
            if (lease.MaxInFlight > 0 && !unresponsive.Contains(source.Partition, sources.Group.Id))
            {
                listening.Add(ListenAsync(source, lease.ToWait(wait), ready, any, enough.Token));
            }
        }

        using (membership.Watch(sources.Group.Id, now => !sources.AreStill(now), any))
        {
            await any.CompletedAsync(wait, time, cancellationToken);
        }

        enough.Cancel();
        await TaskWaiting.AllAsync(listening);
        cancellationToken.ThrowIfCancellationRequested();
        return looksAgain || ready.Count == 0 ? null : ready;
    }

    private async Task ListenAsync(
        Source source,
        PartitionOperation query,
        List<Source> ready,
        TaskCompletionSource any,
        CancellationToken cancellationToken
    )
    {
        try
        {
            using OperationReply reply = await routes.OperateAsync(source.Partition, query, cancellationToken);
            if (reply.Error.Code == ErrorCode.None && !cancellationToken.IsCancellationRequested)
            {
                lock (ready)
                {
                    ready.Add(source);
                }

                any.TrySetResult();
            }
        }
        catch (OperationCanceledException)
        {
            // Another partition responded first, or the wait timed out.
        }
    }

    private string NameOf(TopicId topic) => metadata.Image.TryGetTopic(topic, out TopicImage? image) ? image.Name : topic.ToString();

    /// <param name="Epoch">The assignment epoch.</param>
    private sealed record Source(string Topic, TopicPartition Partition, int Epoch);

    /// <param name="Member">The member number; 0 for a non-member.</param>
    private sealed record Sources(
        MetadataImage Image,
        GroupImage Group,
        int Member,
        IReadOnlyList<Source> Partitions,
        int MaxInFlight,
        TimeSpan? Visibility
    )
    {
        public bool IsExclusive => Visibility == LeaseRequest.Forever;

        /// <summary>
        /// Whether the member received none of its earlier leases. The lost poll may still reach a leader late; the next lease request
        /// revokes what it leased.
        /// </summary>
        public bool IsResumed { get; init; }

        /// <summary>Whether a newly created topic could match the subscription.</summary>
        public bool MayGrow { get; init; }

        /// <summary>Returns whether the caller's partitions and the pause state are unchanged.</summary>
        public bool AreStill(GroupImage now) =>
            now.Version == Group.Version
            || (
                now.IsPaused == Group.IsPaused
                && (
                    Member == 0
                    || (
                        now.TryGetMember(Member, out _)
                        && now.PartitionsOf(Member).Assigned.SequenceEqual(Partitions.Select(static source => source.Partition))
                    )
                )
            );

        public LeaseRequest LeaseOf(Source source, PollRequest request) =>
            new(
                Group.Id,
                source.Epoch,
                GroupPosition.StartOf(Group, Image, source.Partition),
                request.MaxMessages,
                request.MaxBytes,
                MaxInFlight,
                IsExclusive ? Visibility : request.Visibility ?? Visibility,
                request.Consumer
            )
            {
                Order = Group.Order,
                Received = !IsExclusive ? null : request.Received?.Of(source.Partition) ?? (IsResumed ? 0 : null),
            };

        public PollResult ToResult(List<PolledPartition> found, ReceivedDeliveries? before) =>
            new(found)
            {
                Received = IsExclusive
                    ? (before ?? ReceivedDeliveries.Nothing).With(found, Partitions.Select(static source => source.Partition))
                    : ReceivedDeliveries.Nothing,
            };
    }
}
