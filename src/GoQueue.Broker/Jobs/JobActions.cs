using System.Text;
using GoQueue.Broker.Delivery;
using GoQueue.Broker.Delivery.Actions;
using GoQueue.Broker.Delivery.Leasing;
using GoQueue.Broker.Forwarding;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Core.Records;
using GoQueue.Core.Scheduling;
using GoQueue.Core.Text;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Jobs;

/// <summary>Finds jobs by position, message id or selection, and applies an action at their leaders.</summary>
internal sealed class JobActions(IPartitionRoutes routes, DeliveryServices services, JobListing listing, DeadJobs dead)
{
    private readonly JobWaits waits = new(routes, services.Time);

    public async Task<Result<JobResults>> ApplyAsync(
        JobActionRequest request,
        GroupImage group,
        TopicImage topic,
        CancellationToken cancellationToken
    )
    {
        if (Validate(request, group, topic) is { } invalid)
        {
            return invalid;
        }

        if (request.MessageIds.Count > 0 && topic.Settings is { DeduplicationWindowMillis: <= 0, JobHistoryMillis: 0 })
        {
            return await dead.SearchAsync(request, topic.Id, cancellationToken) is { } found
                ? new JobResults([found], null)
                : new Error(
                    ErrorCode.PreconditionFailed,
                    $"topic {topic.Name} has neither a job history nor a deduplication window, so it remembers no message ids"
                );
        }

        string reason = request.Reason ?? (request.Action == JobAction.DeadLetter ? "dead-lettered on request" : "cancelled");
        JobCommand command = new(
            request.Action,
            request.Selection?.State ?? JobState.Unknown,
            group.Name,
            BoundedText.Cut(reason, JobSelection.MaxTextLength)
        );
        JobOperation operation = new(group.Id, command, request.IsDryRun, [], [])
        {
            Run = new RunSelector(request.RunId),
            ReadableDeadLetters = request.DeadLetterTopic,
        };
        if (request.Selection is not { } selection)
        {
            JobResult[] results = await ApplyAndWaitAsync(request, topic, operation, cancellationToken);
            bool isForgotten =
                results is [{ Error.Code: ErrorCode.None, Job.State: var state }]
                && (state == JobState.Settled || (state == JobState.Unknown && request.MessageIds.Count > 0));
            JobResult? listed = isForgotten ? await dead.SearchAsync(request, topic.Id, cancellationToken) : null;
            return new JobResults(listed is null ? results : [listed], null);
        }

        Result<JobPage> selected = await listing.ListAsync(group, [topic], selection, hasMessages: false, cancellationToken);
        if (!selected.TryGet(out JobPage? page, out Error error))
        {
            return error;
        }

        (PartitionIndex, Offset)[] positions = [.. page.Jobs.Select(static job => (job.Partition.Partition, job.Offset))];
        return new JobResults(await ApplyToPositionsAsync(topic, operation, positions, cancellationToken), page.NextToken)
        {
            Unavailable = page.Unavailable,
        };
    }

    /// <summary>Repeats the operation until its job has ended, if the request waits for a result.</summary>
    private Task<JobResult[]> ApplyAndWaitAsync(
        JobActionRequest request,
        TopicImage topic,
        JobOperation operation,
        CancellationToken cancellationToken
    )
    {
        (PartitionIndex Partition, Offset Offset)? origin = request.Origin;
        bool asksLeader = services.Image.Level >= FeatureLevel.JobHistory;
        bool isRepeated = false;
        return waits.LookUpAsync(ApplyOnceAsync, operation.Group, request.Wait, asksLeader, cancellationToken);

        async Task<JobResult[]> ApplyOnceAsync()
        {
            if (request.MessageIds.Count == 0)
            {
                return await ApplyToPositionsAsync(topic, operation, request.Positions, cancellationToken);
            }

            TopicImage current = Latest(topic);
            JobResult[] results =
                origin is { } first && current.Settings.JobHistoryMillis > 0
                    ? await ApplyToRunAsync(current, operation, request.MessageIds[0], first, cancellationToken)
                : isRepeated ? await SearchAnewAsync(current, operation, request.MessageIds, cancellationToken)
                : await ApplyToIdsAgainAsync(current, operation, request.MessageIds, cancellationToken);
            isRepeated = true;
            if (request is { Action: JobAction.None, MessageIds.Count: 1 })
            {
                results = JobOutcomes.CurrentRun(results);
            }

            if (results is [{ Job: var job }] && JobOutcomes.IsPending(job))
            {
                origin = (job.Partition.Partition, job.Offset); // a wait stays with this job
            }

            return results;
        }
    }

    private static Error Invalid(string detail) => new(ErrorCode.InvalidArgument, detail);

    private TopicImage Latest(TopicImage topic) => services.Image.TryGetTopic(topic.Id, out TopicImage? latest) ? latest : topic;

    private Error? Validate(JobActionRequest request, GroupImage group, TopicImage topic)
    {
        if ((request.Positions.Count > 0 ? 1 : 0) + (request.MessageIds.Count > 0 ? 1 : 0) + (request.Selection is null ? 0 : 1) != 1)
        {
            return Invalid("name the jobs in exactly one way: by positions, by message ids or by a selection");
        }

        if ((request.Origin is not null || request.RunId != 0) && request.MessageIds.Count != 1)
        {
            return Invalid("an origin or a run id needs exactly one message id");
        }

        if (request.RunId != 0 && services.Formats.Require(FeatureLevel.RunIds) is { } unsupported)
        {
            return unsupported;
        }

        if (request.RunId != 0 && topic.Settings.JobHistoryMillis == 0)
        {
            return Invalid("a run id needs a topic with a job history: set jobHistoryMs");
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

    private async Task<JobResult[]> ApplyToPositionsAsync(
        TopicImage topic,
        JobOperation operation,
        IReadOnlyList<(PartitionIndex Partition, Offset Offset)> positions,
        CancellationToken cancellationToken
    )
    {
        JobResult[] results = new JobResult[positions.Count];
        await FanOut.EachAsync(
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
        Invariant.Check(Array.TrueForAll(results, static result => result is not null), "every position has a result");
        return await dead.CheckAsync(results, operation.ReadableDeadLetters, cancellationToken);
    }

    /// <summary>Asks the partition of a job's origin. A redrive can move the job, so all partitions are then asked for its copies.</summary>
    private async Task<JobResult[]> ApplyToRunAsync(
        TopicImage topic,
        JobOperation operation,
        string id,
        (PartitionIndex Partition, Offset Offset) origin,
        CancellationToken cancellationToken
    )
    {
        JobResult[] own = JobOutcomes.OfIdInHistory(await ApplyAtOriginAsync(topic, operation, id, origin, cancellationToken), topic.Id);
        if (own is [{ Detail: DeadJobs.Removed or JobOutcomes.NotInHistory } last])
        {
            if (!operation.Run.IsToken && services.Image.Level >= FeatureLevel.RunIds)
            {
                RunSelector plain = last.Job.State == JobState.Unknown ? RunSelector.Plain : RunSelector.PlainCopies;
                operation = operation with { Run = last.Job.RunId == 0 ? plain : new RunSelector(last.Job.RunId) };
            }

            own = JobOutcomes.OfIdInHistory([.. await SearchAnewAsync(topic, operation, [id], cancellationToken), last], topic.Id);
        }

        return Array.ConvertAll(own, one => one with { MessageId = id });
    }

    private async Task<JobResult[]> ApplyAtOriginAsync(
        TopicImage topic,
        JobOperation operation,
        string id,
        (PartitionIndex Partition, Offset Offset) origin,
        CancellationToken cancellationToken
    )
    {
        if ((uint)origin.Partition.Value >= topic.Partitions.Count || origin.Offset.Value is < 0 or long.MaxValue)
        {
            return [];
        }

        operation = operation with { Ids = [IdHash.Of(Encoding.UTF8.GetBytes(id))], Origin = origin.Offset };
        Result<(int Index, JobResult Result)[]> reply = await operation.SendAsync(
            routes,
            new TopicPartition(topic.Id, origin.Partition),
            OperationKind.ChangeJobs,
            cancellationToken
        );
        return reply.IsOk
            ? await dead.CheckAsync(
                Array.ConvertAll(reply.Value, static one => one.Result),
                operation.ReadableDeadLetters,
                cancellationToken
            )
            : [JobOutcomes.Failed(JobOutcomes.Nowhere(topic.Id), reply.Error)];
    }

    /// <summary>Asks all partitions in a request whose entry has not caught up with the metadata, or did so long ago.</summary>
    private async Task<JobResult[]> SearchAnewAsync(
        TopicImage topic,
        JobOperation operation,
        IReadOnlyList<string> ids,
        CancellationToken cancellationToken
    ) =>
        await services.CatchUpAsync(cancellationToken) is { } unsure
            ? [.. ids.Select(id => JobOutcomes.Failed(JobOutcomes.Nowhere(topic.Id), unsure) with { MessageId = id })]
            : await ApplyToIdsAgainAsync(Latest(topic), operation, ids, cancellationToken);

    /// <summary>A job looks failed if it was redriven between the requests to its partition and to the dead-letter topic.</summary>
    private async Task<JobResult[]> ApplyToIdsAgainAsync(
        TopicImage topic,
        JobOperation operation,
        IReadOnlyList<string> ids,
        CancellationToken cancellationToken
    )
    {
        JobResult[] results = await ApplyToIdsAsync(topic, operation, ids, cancellationToken);
        return results is [{ Job.State: JobState.Failed }] ? await ApplyToIdsAsync(topic, operation, ids, cancellationToken) : results;
    }

    /// <summary>Searches the logs only for the ids that lead to no pending job in the deduplication indexes.</summary>
    private async Task<JobResult[]> ApplyToIdsAsync(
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
        ILookup<int, JobResult> current = (
            await dead.CheckAsync([.. found.SelectMany(static results => results)], operation.ReadableDeadLetters, cancellationToken)
        )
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
        TopicPartition[] partitions = [.. topic.PartitionIds()];
        Result<(int Index, JobResult Result)[]>[] replies = await FanOut.EachAsync(partitions, partition =>
            operation.SendAsync(routes, partition, OperationKind.ChangeJobs, cancellationToken)
        );
        ILookup<int, JobResult> found = replies
            .Where(static reply => reply.IsOk)
            .SelectMany(static reply => reply.Value)
            .ToLookup(static one => one.Index, static one => one.Result);

        // The jobs of one id and key share a partition, unless partitions were added.
        bool isDispensable =
            operation.Command.Action == JobAction.None
            && topic.Partitions[^1].Origin is null
            && partitions.Where((_, i) => !replies[i].IsOk).All(routes.HasOutage);
        JobResult[] failures =
        [
            .. replies
                .Where(static reply => !reply.IsOk)
                .Take(1)
                .Select(reply => JobOutcomes.Failed(JobOutcomes.Nowhere(topic.Id), reply.Error) with { IsDispensable = isDispensable }),
        ];
        return [.. Enumerable.Range(0, ids.Count).Select(index => found[index].Concat(failures).ToArray())];
    }
}
