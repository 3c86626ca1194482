using System.Text;
using GoQueue.Broker.Delivery;
using GoQueue.Broker.Delivery.Actions;
using GoQueue.Broker.Delivery.Backlogs;
using GoQueue.Broker.Delivery.Leasing;
using GoQueue.Broker.Delivery.Limits;
using GoQueue.Broker.Delivery.Operations;
using GoQueue.Broker.Forwarding;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Policies;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Core.Records;
using GoQueue.Core.Scheduling;
using GoQueue.Core.Text;
using GoQueue.Metadata;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Jobs;

/// <summary>Validates the requests about single jobs, and sends them to the partition leaders.</summary>
internal sealed class JobRequests(
    IMetadataLog metadata,
    GroupMembership membership,
    IGroupRequests groups,
    IPartitionRoutes routes,
    DeliveryServices services,
    DeadJobs dead
) : IJobRequests
{
    private const int MaxConcurrentRequests = 64;

    /// <summary>A page ends after this many responses that continue a partition, so that a selective filter has a bounded cost.</summary>
    private const int MaxContinuations = 16;

    private readonly JobWaits waits = new(routes, services.Time);

    private delegate T? Parser<T>(ReadOnlySpan<byte> body)
        where T : struct;

    public string DeadLetterTopicOf(string group, string topic) => DeliveryPolicy.DeadLetterTopicOf(metadata.Image, topic, group);

    public async ValueTask<Result<IReadOnlyList<TopicImage>>> FindTopicsAsync(
        string group,
        string? topic,
        CancellationToken cancellationToken
    )
    {
        if (!(await FindGroupAsync(group, cancellationToken)).TryGet(out GroupImage? found, out Error error))
        {
            return error;
        }

        if (topic is not null)
        {
            return (await FindTopicAsync(found, topic, cancellationToken)).TryGet(out TopicImage? one, out error) ? new[] { one } : error;
        }

        if (
            !(await Groups.GroupTopics.FindAsync(groups, () => metadata.Image, group, cancellationToken)).TryGet(
                out string[]? names,
                out error
            )
        )
        {
            return error;
        }

        // The names include every topic with a leader that did not respond, such as one that is being created or deleted.
        List<TopicImage> topics = [];
        foreach (
            TopicImage candidate in TopicPattern
                .Find(metadata.Image, names)
                .DistinctBy(static one => one.Id)
                .OrderBy(static one => one.Name, StringComparer.Ordinal)
        )
        {
            Result<TopicImage> checkedTopic = await FindTopicAsync(found, candidate.Name, cancellationToken);
            if (checkedTopic.Error.Code == ErrorCode.NotLeader)
            {
                await CountAsync(group, candidate, countsDead: false, cancellationToken); // waits for the leaders
                checkedTopic = await FindTopicAsync(found, candidate.Name, cancellationToken);
            }

            if (checkedTopic.IsOk)
            {
                topics.Add(checkedTopic.Value);
            }
            else if (checkedTopic.Error.Code != ErrorCode.PreconditionFailed && metadata.Image.TryGetTopic(candidate.Id, out _))
            {
                return checkedTopic.Error;
            }
        }

        return topics;
    }

    public async ValueTask<Result<JobCounts>> CountAsync(
        string group,
        TopicImage topic,
        bool countsDead,
        CancellationToken cancellationToken
    )
    {
        if (!(await FindGroupAsync(group, cancellationToken)).TryGet(out GroupImage? found, out Error error))
        {
            return error;
        }

        (TopicPartition Partition, JobQuery Query)[] asked =
        [
            .. QueriesOf(found, topic, new JobSelection(JobState.Waiting, 1)),
            .. countsDead ? QueriesOf(found, topic, new JobSelection(JobState.Dead, 1)) : [],
        ];
        JobCounts total = JobCounts.Zero;
        foreach (Result<JobCounts> counted in await EachAsync(asked, one => CountAsync(topic, one.Partition, one.Query, cancellationToken)))
        {
            if (!counted.IsOk && counted.Error.Code != ErrorCode.UnknownTopic) // a topic that was just deleted has no jobs
            {
                return counted;
            }

            total = total.Plus(counted.IsOk ? counted.Value : JobCounts.Zero);
        }

        return total;
    }

    public async ValueTask<Result<JobPage>> ListAsync(
        string group,
        IReadOnlyList<TopicImage> topics,
        JobSelection selection,
        CancellationToken cancellationToken
    ) =>
        (await FindGroupAsync(group, cancellationToken)).TryGet(out GroupImage? found, out Error error)
            ? await ListAsync(found, topics, selection, hasMessages: true, cancellationToken)
            : error;

    public async ValueTask<Result<JobResults>> ApplyAsync(JobActionRequest request, CancellationToken cancellationToken)
    {
        if (
            !(await FindGroupAsync(request.Group, cancellationToken)).TryGet(out GroupImage? group, out Error error)
            || !(await FindTopicAsync(group, request.Topic, cancellationToken)).TryGet(out TopicImage? topic, out error)
        )
        {
            return error;
        }

        if (Validate(request, group, topic) is { } invalid)
        {
            return invalid;
        }

        string reason = request.Reason ?? (request.Action == JobAction.DeadLetter ? "dead-lettered on request" : "cancelled");
        JobCommand command = new(
            request.Action,
            request.Selection?.State ?? JobState.Unknown,
            group.Name,
            BoundedText.Cut(reason, JobSelection.MaxTextLength)
        );
        JobOperation operation = new(group.Id, command, request.IsDryRun, [], []);
        (PartitionIndex Partition, Offset Offset)? origin = request.Origin;
        if (request.Selection is not { } selection)
        {
            bool asksLeader = metadata.Image.Level >= FeatureLevel.JobHistory;
            return new JobResults(await waits.LookUpAsync(ApplyOnceAsync, group.Id, request.Wait, asksLeader, cancellationToken), null);
        }

        return (await ListAsync(group, [topic], selection, hasMessages: false, cancellationToken)).TryGet(out JobPage? page, out error)
            ? new JobResults(
                await ApplyAsync(
                    topic,
                    operation,
                    [.. page.Jobs.Select(static job => (job.Partition.Partition, job.Offset))],
                    cancellationToken
                ),
                page.NextToken
            )
            : error;

        async Task<JobResult[]> ApplyOnceAsync()
        {
            if (request.MessageIds.Count == 0)
            {
                return await ApplyAsync(topic, operation, request.Positions, cancellationToken);
            }

            if (
                origin is { } first
                && await ApplyAtOriginAsync(topic, operation, request.MessageIds[0], first, cancellationToken) is { } own
            )
            {
                return own;
            }

            // A job looks failed if it was redriven between the requests to its partition and to the dead-letter topic.
            JobResult[] results = await ApplyAsync(topic, operation, request.MessageIds, cancellationToken);
            origin = results is [{ Job: var job }] ? (job.Partition.Partition, job.Offset) : null; // a wait stays with this job
            return results is [{ Job.State: JobState.Failed }]
                ? await ApplyAsync(topic, operation, request.MessageIds, cancellationToken)
                : results;
        }
    }

    private static Error Invalid(string detail) => new(ErrorCode.InvalidArgument, detail);

    private static Error? Validate(JobSelection selection) =>
        selection.State is < JobState.Waiting or > JobState.Finished
            ? Invalid("the state must be waiting, running, retrying, delayed, throttled, dead, cancelled or finished")
        : selection.MaxJobs is < 1 or > JobSelection.MaxPage
            ? Invalid($"a page of {selection.MaxJobs} jobs: use 1 to {JobSelection.MaxPage}")
        : selection.Key?.Length > JobSelection.MaxTextLength || selection.ErrorText?.Length is 0 or > JobSelection.MaxTextLength
            ? Invalid(
                $"the key must have at most {JobSelection.MaxTextLength} characters, and the error text 1 to {JobSelection.MaxTextLength}"
            )
        : null;

    private static Error? Validate(JobActionRequest request, GroupImage group, TopicImage topic)
    {
        if ((request.Positions.Count > 0 ? 1 : 0) + (request.MessageIds.Count > 0 ? 1 : 0) + (request.Selection is null ? 0 : 1) != 1)
        {
            return Invalid("name the jobs in exactly one way: by positions, by message ids or by a selection");
        }

        if (request.Origin is not null && request.MessageIds.Count != 1)
        {
            return Invalid("an origin needs exactly one message id");
        }

        if (request.Positions.Count + request.MessageIds.Count > JobSelection.MaxPage)
        {
            return Invalid($"the request names more than {JobSelection.MaxPage} jobs; split the request");
        }

        if (request.Selection is { State: JobState.Dead })
        {
            return Invalid("dead jobs are messages of the dead-letter topic: redrive or discard them there");
        }

        if (request.Selection?.State > JobState.Dead)
        {
            return Invalid("an action cannot select jobs that have ended");
        }

        if (request.Positions.Any(one => (uint)one.Partition.Value >= topic.Partitions.Count))
        {
            return new Error(ErrorCode.UnknownPartition, $"a position names a partition that topic {topic.Name} does not have");
        }

        if (request.Positions.Any(static one => one.Offset.Value is < 0 or long.MaxValue))
        {
            return Invalid("an offset is out of range");
        }

        if (request.MessageIds.Count > 0 && topic.Settings is { DeduplicationWindowMillis: <= 0, JobHistoryMillis: 0 })
        {
            return new Error(
                ErrorCode.PreconditionFailed,
                $"topic {topic.Name} has neither a job history nor a deduplication window, so it remembers no message ids"
            );
        }

        if (
            request.Action == JobAction.DeadLetter
            && (!(group.Settings ?? GroupSettings.Empty).DeadLettersIn(topic.Settings) || DeadLetterTopic.IsSecondLevel(topic.Name))
        )
        {
            return new Error(
                ErrorCode.PreconditionFailed,
                $"group {group.Name} does not dead-letter the messages of topic {topic.Name}; cancel the jobs instead"
            );
        }

        return request.MessageIds.Select(static id => RecordId.Check(id)).FirstOrDefault(static error => error is not null);
    }

    private static async Task<TResult[]> EachAsync<T, TResult>(T[] items, Func<T, Task<TResult>> run)
    {
        TResult[] results = new TResult[items.Length];
        foreach (int[] some in Enumerable.Range(0, items.Length).Chunk(MaxConcurrentRequests))
        {
            await TaskWaiting.AllAsync(some.Select(async i => results[i] = await run(items[i])));
        }

        return results;
    }

    private async ValueTask<Result<GroupImage>> FindGroupAsync(string name, CancellationToken cancellationToken)
    {
        if (!(await membership.FindAsync(name, cancellationToken)).TryGet(out GroupImage? group, out Error error))
        {
            return error;
        }

        Error? unsupported =
            group.Type != GroupType.Shared
                ? new Error(
                    ErrorCode.GroupTypeMismatch,
                    $"group {name} is exclusive and commits offsets; only a shared group has single jobs"
                )
            : RedriveGroups.Includes(metadata.Image, group.Name)
                ? Invalid($"group {name} records the redrives of a dead-letter topic and has no jobs")
            : services.Formats.Require(FeatureLevel.JobControl);
        return unsupported is { } rejected ? rejected : group;
    }

    /// <summary>Rejects a topic that the group does not consume, because an action would give the group an offset in it.</summary>
    private async ValueTask<Result<TopicImage>> FindTopicAsync(GroupImage group, string name, CancellationToken cancellationToken)
    {
        if (!metadata.Image.TryGetTopic(name, out TopicImage? topic))
        {
            return metadata.Image.ValidateTopicName(name) ?? new Error(ErrorCode.UnknownTopic, $"topic '{name}' does not exist");
        }

        if (group.Declares(topic.Name))
        {
            return topic;
        }

        if (
            !(await groups.DescribeAsync(group.Name, topic.Name, cancellationToken)).TryGet(
                out IReadOnlyList<GroupPartition>? partitions,
                out Error error
            )
        )
        {
            return error;
        }

        return partitions.Any(static one => !one.Committed.IsNone)
            ? topic
            : partitions.FirstOrDefault(static one => one.Error.Code != ErrorCode.None)?.Error
                ?? new Error(
                    ErrorCode.PreconditionFailed,
                    $"group {group.Name} is not declared with topic {topic.Name} and has never read it"
                );
    }

    private IEnumerable<(TopicPartition Partition, JobQuery Query)> QueriesOf(GroupImage group, TopicImage topic, JobSelection selection)
    {
        if (selection.State != JobState.Dead)
        {
            return topic.PartitionIds().Select(partition => (partition, new JobQuery(group.Id, selection)));
        }

        MetadataImage image = metadata.Image;
        if (!image.TryGetTopic(DeadLetterTopicOf(group.Name, topic.Name), out TopicImage? target))
        {
            return [];
        }

        JobQuery query = new(RedriveGroups.IdFor(image, target.Name), selection) { Source = topic.Id, SourceGroup = group.Name };
        return target.PartitionIds().Select(partition => (partition, query));
    }

    private async Task<Result<JobCounts>> CountAsync(
        TopicImage topic,
        TopicPartition partition,
        JobQuery query,
        CancellationToken cancellationToken
    )
    {
        Result<(JobCounts Counts, long Backlog, bool IsThrottled)> counted = await SendAsync(
            partition,
            query.ToOperation(OperationKind.CountJobs),
            JobQuery.ReadCounts,
            cancellationToken
        );
        if (counted is not { IsOk: true, Value: { Backlog: > 0 and long backlog, Counts: var counts } })
        {
            return counted.IsOk ? counted.Value.Counts : counted.Error;
        }

        // The consumer lag is the backlog without the expired and filtered messages.
        GroupPartition raw = new(topic.Name, partition, null, Offset.Zero, Offset.Zero, backlog, 0, (int)counts.Running, default);
        GroupPartition lag = (await BacklogTable.CompleteAsync(routes, query.Group, [raw], services.Time, cancellationToken))[0];
        if (counts.Retrying + counts.Delayed > 0 && lag.Expired > 0 && query.Selection.State == JobState.Waiting)
        {
            // A failed job may have expired. With this state, the leader also reads the failed jobs.
            return await CountAsync(topic, partition, query with { Selection = new JobSelection(JobState.Retrying, 1) }, cancellationToken);
        }

        long ready = Math.Max(0, counts.Waiting - Math.Max(0, backlog - lag.Lag));
        counts = counts with { IsEstimate = counts.IsEstimate || lag.IsLagEstimate };
        return counted.Value.IsThrottled
            ? counts with
            {
                Waiting = 0,
                Throttled = counts.Throttled + ready,
            }
            : counts with
            {
                Waiting = ready,
            };
    }

    private async Task<Result<JobPage>> ListAsync(
        GroupImage group,
        IReadOnlyList<TopicImage> topics,
        JobSelection selection,
        bool hasMessages,
        CancellationToken cancellationToken
    )
    {
        if (Validate(selection) is { } invalid)
        {
            return invalid;
        }

        bool hasEnded = selection.State > JobState.Dead;
        if (hasEnded && topics.Count > 0 && topics.All(static topic => topic.Settings.JobHistoryMillis == 0))
        {
            return Invalid("a list of finished or cancelled jobs needs a topic with a job history: set jobHistoryMs");
        }

        List<(TopicId Topic, TopicPartition Partition, JobQuery Query)> sources =
        [
            .. topics
                .Where(topic => !hasEnded || topic.Settings.JobHistoryMillis > 0)
                .SelectMany(topic => QueriesOf(group, topic, selection), static (topic, one) => (topic.Id, one.Partition, one.Query)),
        ];
        JobPageToken? token = selection.PageToken is null ? null : JobPageToken.Parse(selection.PageToken);
        int at = selection.PageToken is null
            ? 0
            : sources.FindIndex(one =>
                (selection.State, one.Topic, one.Partition.Partition.Value) == (token?.State, token?.Topic, token?.Partition)
            );
        if (at < 0)
        {
            return Invalid("the page token does not belong to this list: send the token of the previous page unchanged, or start again");
        }

        if (hasEnded)
        {
            return await ListEndedAsync(
                selection,
                [.. sources.Select((one, i) => (one.Partition, one.Query with { From = EndedJobPages.StartOf(token, i - at) }))],
                cancellationToken
            );
        }

        // A limit moves a whole backlog between waiting and throttled at any time, and that must not end a selection.
        bool mayIgnoreLimits =
            selection.State is JobState.Waiting or JobState.Throttled && metadata.Image.Level >= FeatureLevel.UnthrottledJobLists;
        bool ignoresLimits = mayIgnoreLimits && (token?.IgnoresLimits is true || (selection.State == JobState.Waiting && !hasMessages));
        List<Job> jobs = [];
        JobPosition from = token?.Position ?? JobPosition.First;
        bool hasKeyLimits = services.SettingsOf(group.Id).HasKeyLimits();
        long bytes = 0;
        for (int continuations = 0; at < sources.Count; )
        {
            (TopicId topic, TopicPartition partition, JobQuery query) = sources[at];
            string here = new JobPageToken(selection.State, topic, partition.Partition.Value, from)
            {
                IgnoresLimits = ignoresLimits,
            }.ToString();
            if (continuations == MaxContinuations)
            {
                return new JobPage(jobs, here);
            }

            // A full page still looks for one more job, so that the last page has no token.
            int left = bytes >= JobPageBuilder.MaxBytes ? 0 : selection.MaxJobs - jobs.Count;
            query = query with
            {
                Selection = selection with { MaxJobs = Math.Max(1, left) },
                From = from,
                IgnoresLimits = ignoresLimits,
                HasMessages = hasMessages && left > 0,
            };
            if (
                !(await SendAsync(partition, query.ToOperation(OperationKind.ListJobs), JobQuery.ReadJobs, cancellationToken)).TryGet(
                    out (Job[] Jobs, JobPosition? Next) found,
                    out Error error
                )
            )
            {
                if (error.Code != ErrorCode.UnknownTopic)
                {
                    return error;
                }

                found = ([], null); // the topic was just deleted
            }

            if (left == 0 && found.Jobs.Length > 0)
            {
                return new JobPage(jobs, here);
            }

            bool ignoredLimits = ignoresLimits;
            ignoresLimits |=
                mayIgnoreLimits
                && found.Jobs.Any(job =>
                    selection.Key is not null || !hasKeyLimits || job.Limit is DeliveryLimit.Rate or DeliveryLimit.Concurrency
                );
            if (
                ignoresLimits
                && !ignoredLimits
                && at > 0
                && token is null
                && found.Jobs[0].Limit is DeliveryLimit.None or DeliveryLimit.Rate or DeliveryLimit.Concurrency
            )
            {
                // The backlog may have been in the other state when the earlier partitions responded.
                (at, from, jobs, bytes, continuations) = (0, JobPosition.First, [], 0, 0);
                continue;
            }

            jobs.AddRange(found.Jobs);
            bytes += found.Jobs.Sum(JobPageBuilder.SizeOf);
            from = found.Next ?? JobPosition.First;
            (at, continuations) = found.Next is null ? (at + 1, continuations) : (at, continuations + 1);
        }

        return new JobPage(jobs, null);
    }

    private async Task<Result<JobPage>> ListEndedAsync(
        JobSelection selection,
        (TopicPartition Partition, JobQuery Query)[] sources,
        CancellationToken cancellationToken
    )
    {
        // Each partition provides a few times its share, so that many partitions do not multiply the cost of a page.
        JobSelection share = selection with
        {
            MaxJobs = Math.Min(selection.MaxJobs, 10 + (4 * selection.MaxJobs / Math.Max(1, sources.Length))),
        };
        Result<(Job[] Jobs, JobPosition? Next)>[] found = await EachAsync(sources, one =>
            SendAsync(
                one.Partition,
                (one.Query with { Selection = share }).ToOperation(OperationKind.ListJobs),
                JobQuery.ReadJobs,
                cancellationToken
            )
        );
        Error error = found
            .Select(static one => one.Error)
            .FirstOrDefault(static one => one.Code is not (ErrorCode.None or ErrorCode.UnknownTopic));
        return error.Code != ErrorCode.None
            ? error
            : EndedJobPages.Merge(
                selection,
                sources
                    .Zip(found)
                    .Where(static one => one.Second.IsOk)
                    .Select(static one => (one.First.Partition, one.Second.Value.Jobs, one.Second.Value.Next))
            );
    }

    private async Task<JobResult[]> ApplyAsync(
        TopicImage topic,
        JobOperation operation,
        IReadOnlyList<(PartitionIndex Partition, Offset Offset)> positions,
        CancellationToken cancellationToken
    )
    {
        JobResult[] results = new JobResult[positions.Count];
        await EachAsync(
            [
                .. Enumerable
                    .Range(0, positions.Count)
                    .GroupBy(i => positions[i].Partition, (partition, indexes) => (partition, indexes: indexes.ToArray())),
            ],
            async one =>
            {
                TopicPartition partition = new(topic.Id, one.partition);
                JobOperation own = operation with { Offsets = [.. one.indexes.Select(i => positions[i].Offset)] };
                Result<(int Index, JobResult Result)[]> applied = await own.SendAsync(
                    routes,
                    partition,
                    OperationKind.ChangeJobs,
                    cancellationToken
                );
                foreach ((int i, int position) in one.indexes.Index())
                {
                    results[position] = applied.IsOk
                        ? applied.Value[i].Result
                        : JobOutcomes.Failed(new Job(partition, positions[position].Offset, JobState.Unknown), applied.Error);
                }

                return applied.IsOk;
            }
        );
        return await dead.CheckAsync(results, cancellationToken);
    }

    /// <summary>Returns null if the partition does not know the job, or if a redrive may have moved the job.</summary>
    private async Task<JobResult[]?> ApplyAtOriginAsync(
        TopicImage topic,
        JobOperation operation,
        string id,
        (PartitionIndex Partition, Offset Offset) origin,
        CancellationToken cancellationToken
    )
    {
        if (topic.Settings.JobHistoryMillis == 0 || (uint)origin.Partition.Value >= topic.Partitions.Count || origin.Offset < Offset.Zero)
        {
            return null;
        }

        operation = operation with { Ids = [IdHash.Of(Encoding.UTF8.GetBytes(id))], Origin = origin.Offset };
        Result<(int Index, JobResult Result)[]> reply = await operation.SendAsync(
            routes,
            new TopicPartition(topic.Id, origin.Partition),
            OperationKind.ChangeJobs,
            cancellationToken
        );
        JobResult[] found = reply.IsOk
            ? await dead.CheckAsync(Array.ConvertAll(reply.Value, static one => one.Result), cancellationToken)
            : [JobOutcomes.Failed(JobOutcomes.Nowhere(topic.Id), reply.Error)];
        JobResult[] chosen = JobOutcomes.OfIdInHistory(found, topic.Id);
        return found is [] || chosen is [{ Detail: DeadJobs.Removed }]
            ? null
            : Array.ConvertAll(chosen, one => one with { MessageId = id });
    }

    /// <summary>Searches the logs only for the ids that lead to no pending job in the deduplication indexes.</summary>
    private async Task<JobResult[]> ApplyAsync(
        TopicImage topic,
        JobOperation operation,
        IReadOnlyList<string> ids,
        CancellationToken cancellationToken
    )
    {
        JobResult[][] found = await ApplyEverywhereAsync(topic, operation, ids, cancellationToken);
        bool hasHistory = topic.Settings.JobHistoryMillis > 0;
        Func<JobResult[], TopicId, JobResult[]> choose = hasHistory ? JobOutcomes.OfIdInHistory : JobOutcomes.OfId;
        int[] open = [.. Enumerable.Range(0, ids.Count).Where(i => !hasHistory && JobOutcomes.NeedsSearch(found[i]))];
        JobResult[][] searched =
            open.Length == 0
                ? []
                : await ApplyEverywhereAsync(
                    topic,
                    operation with
                    {
                        SearchesLog = true,
                    },
                    Array.ConvertAll(open, i => ids[i]),
                    cancellationToken
                );
        foreach ((int at, int i) in open.Index())
        {
            found[i] = searched[at];
        }

        int[] owners = [.. found.SelectMany(static (results, index) => results.Select(_ => index))];
        ILookup<int, JobResult> current = (await dead.CheckAsync([.. found.SelectMany(static results => results)], cancellationToken))
            .Index()
            .ToLookup(one => owners[one.Index], static one => one.Item);
        return [.. ids.SelectMany((id, index) => choose([.. current[index]], topic.Id).Select(result => result with { MessageId = id }))];
    }

    /// <summary>Asks every partition, because the key of the message, which the request lacks, has chosen one.</summary>
    /// <returns>The results of each id. They include an error if a partition has not responded.</returns>
    private async Task<JobResult[][]> ApplyEverywhereAsync(
        TopicImage topic,
        JobOperation operation,
        IReadOnlyList<string> ids,
        CancellationToken cancellationToken
    )
    {
        operation = operation with { Ids = [.. ids.Select(static id => IdHash.Of(Encoding.UTF8.GetBytes(id)))] };
        Result<(int Index, JobResult Result)[]>[] replies = await EachAsync([.. topic.PartitionIds()], partition =>
            operation.SendAsync(routes, partition, OperationKind.ChangeJobs, cancellationToken)
        );
        ILookup<int, JobResult> found = replies
            .Where(static reply => reply.IsOk)
            .SelectMany(static reply => reply.Value)
            .ToLookup(static one => one.Index, static one => one.Result);
        JobResult[] failures =
        [
            .. replies
                .Where(static reply => !reply.IsOk)
                .Take(1)
                .Select(reply => JobOutcomes.Failed(JobOutcomes.Nowhere(topic.Id), reply.Error)),
        ];
        return [.. Enumerable.Range(0, ids.Count).Select(index => found[index].Concat(failures).ToArray())];
    }

    private async Task<Result<T>> SendAsync<T>(
        TopicPartition partition,
        PartitionOperation operation,
        Parser<T> parse,
        CancellationToken cancellationToken
    )
        where T : struct
    {
        using OperationReply reply = await routes.OperateAsync(partition, operation, cancellationToken);
        return reply.Error.Code != ErrorCode.None ? reply.Error
            : parse(reply.Body.Span) is { } parsed ? parsed
            : JobFields.Unexpected(partition);
    }
}
