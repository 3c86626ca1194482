using GoQueue.Broker.Groups;
using GoQueue.Broker.Monitoring;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Planning;
using GoQueue.Metadata.Tenants;
using GoQueue.Metadata.Topics;
using GoQueue.Server.Protocols.Grpc;
using GoQueue.Server.Protocols.Routing;
using GoQueue.Server.Runtime;
using GoQueue.Server.Security;
using GoQueue.Server.Security.Audit;
using GoQueue.Server.Security.Tenants;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Jobs;

/// <summary>
/// The handlers of the job calls. Keys, payloads, errors and message ids need the consume permission on the topic. An action needs the
/// permissions of a change to the group's offsets.
/// </summary>
internal sealed class JobService(BrokerPorts broker, Authorizer access, QuotaGate quotas)
{
    public const int MaxWaitMillis = 30_000;

    private const int DefaultPageSize = 50;

    private IJobRequests Jobs => broker.Api.Jobs;

    public async ValueTask<Result<V1.JobsCountResponse>> CountAsync(
        V1.JobsCountRequest request,
        HttpContext http,
        CancellationToken cancellationToken
    )
    {
        string? only = request.HasTopic ? request.Topic : null;
        if (
            only is not null
            && (
                access.Authorize(http, AccessActions.Describe, ResourceKind.Topic, only) ?? access.AuthorizeLag(http, request.Group, [only])
            )
                is { } denied
        )
        {
            return denied;
        }

        V1.JobsCountResponse response = new();
        JobCounts total = JobCounts.Zero;
        QueueCounts? totalReady = default(QueueCounts);
        foreach (TopicImage topic in (await Jobs.FindTopicsAsync(request.Group, only, cancellationToken)).OrThrowRpc())
        {
            if (!access.IsVisible(http, ResourceKind.Topic, topic.Name) || access.HidesLag(http.Caller(), request.Group, topic.Name))
            {
                continue;
            }

            bool seesDead = access.IsVisible(http, ResourceKind.Topic, Jobs.DeadLetterTopicOf(request.Group, topic.Name));
            JobCounts counts = (await Jobs.CountAsync(request.Group, topic, seesDead, cancellationToken)).OrThrowRpc();
            if (only is not null)
            {
                PartialResults.RequireAny(topic, counts.Unavailable);
            }

            counts = counts with { HasMoreDead = counts.HasMoreDead || !seesDead };
            QueueCounts? ready = broker.Image.TryGetGroup(request.Group, out GroupImage? group)
                ? await broker.Api.Monitoring.CountAsync(group.Id, topic.Id, cancellationToken)
                : null;
            totalReady = ready is { } known ? totalReady?.Plus(known) : null;
            response.ByTopic.Add(new V1.TopicJobCounts { Topic = topic.Name, Counts = JobMapping.ToWire(counts, ready) });
            total = total.Plus(counts);
        }

        response.Counts = JobMapping.ToWire(total, totalReady);
        response.Unavailable.Add(PartialResults.ToWire(broker.Image, total.Unavailable));
        return response;
    }

    public async ValueTask<Result<V1.JobsListResponse>> ListAsync(
        V1.JobsListRequest request,
        HttpContext http,
        CancellationToken cancellationToken
    )
    {
        JobSelection selection = new((JobState)request.State, request.PageSize == 0 ? DefaultPageSize : request.PageSize)
        {
            Key = request.HasKey ? request.Key : null,
            ErrorText = request.HasError ? request.Error : null,
            Type = request.HasType ? request.Type : null,
            IsNewestFirst = request.NewestFirst,
            PageToken = request.HasPageToken ? request.PageToken : null,
        };
        if (!(await FindReadableAsync(request, http, cancellationToken)).TryGet(out TopicImage[]? topics, out Error error))
        {
            return error;
        }

        if (await quotas.EnterAsync(http, QuotaResource.ReadRate, 0) is { } exceeded)
        {
            return exceeded;
        }

        JobPage page = (await Jobs.ListAsync(request.Group, topics, selection, cancellationToken)).OrThrowRpc();
        MetadataImage image = broker.Image;
        V1.JobsListResponse response = new() { Jobs = { page.Jobs.Select(job => ToWire(job, image, request.Group, http)) } };
        if (request.HasTopic && topics is [var named])
        {
            PartialResults.RequireAny(named, page.Unavailable);
        }

        response.Unavailable.Add(PartialResults.ToWire(image, page.Unavailable));
        JobMapping.Set(page.NextToken, token => response.NextPageToken = token);
        await quotas.ChargeReadAsync(http, response.CalculateSize());
        return response;
    }

    public async ValueTask<Result<V1.JobsGetResponse>> GetAsync(
        V1.JobsGetRequest request,
        HttpContext http,
        CancellationToken cancellationToken
    )
    {
        if (request.Position is null != request.HasMessageId)
        {
            return new Error(ErrorCode.InvalidArgument, "name the job either by its partition and offset, or by its message id");
        }

        if (request.WaitMs is < 0 or > MaxWaitMillis)
        {
            return new Error(ErrorCode.InvalidArgument, $"a wait of {request.WaitMs} ms: use 0 to {MaxWaitMillis}");
        }

        if (await quotas.EnterAsync(http, QuotaResource.ReadRate, 0) is { } exceeded)
        {
            return exceeded;
        }

        string deadLetters = Jobs.DeadLetterTopicOf(request.Group, request.Topic);
        JobActionRequest lookup = ToRequest(
            request.Group,
            request.Topic,
            JobAction.None,
            request.Position is { } position ? [position] : [],
            request.HasMessageId ? [request.MessageId] : [],
            null
        ) with
        {
            RunId = request.HasRunId ? ToRunId(request.RunId) : 0,
            DeadLetterTopic = MayConsume(http, deadLetters) ? deadLetters : null,
            Wait = TimeSpan.FromMilliseconds(request.WaitMs),
            Origin = request.Origin is { } origin ? ToPosition(origin) : null,
        };
        IReadOnlyList<JobResult> found = (await Jobs.ApplyAsync(lookup, cancellationToken)).OrThrowRpc().Results;
        if (access.Reauthorize(http, AccessActions.Consume, ResourceKind.Topic, request.Topic) is { } revoked)
        {
            return revoked; // during the wait
        }

        if (found[0].Error.Code != ErrorCode.None || found[0].Job.State == JobState.Unknown)
        {
            string detail = found[0].Detail ?? "no job has this position; a delayed message gets a new offset when it is due";
            return found[0].Error.Code != ErrorCode.None ? found[0].Error : new Error(ErrorCode.UnknownJob, detail);
        }

        if (found.Count > 1)
        {
            string positions = string.Join(", ", found.Take(10).Select(static one => $"{one.Job.Partition.Partition}/{one.Job.Offset}"));
            return new Error(ErrorCode.PreconditionFailed, $"several jobs have this id; name one by its position: {positions}");
        }

        V1.JobsGetResponse response = new() { Job = ToWire(found[0].Job, broker.Image, request.Group, http) };
        await quotas.ChargeReadAsync(http, response.CalculateSize());
        return response;
    }

    public async ValueTask<Result<V1.JobsRetryResponse>> RetryAsync(
        V1.JobsRetryRequest request,
        HttpContext http,
        CancellationToken cancellationToken
    )
    {
        JobActionRequest action = ToRequest(
            request.Group,
            request.Topic,
            JobAction.Retry,
            request.Positions,
            request.MessageIds,
            request.Selection
        ) with
        {
            IsDryRun = request.DryRun,
            RunId = request.HasRunId ? ToRunId(request.RunId) : 0,
        };
        (V1.JobResult[] results, string? next) = await ApplyAsync(action, http, cancellationToken);
        V1.JobsRetryResponse response = new() { Results = { results }, Changed = results.Count(static result => result.Changed) };
        JobMapping.Set(next, token => response.NextPageToken = token);
        return response;
    }

    public async ValueTask<Result<V1.JobsDeadLetterResponse>> DeadLetterAsync(
        V1.JobsDeadLetterRequest request,
        HttpContext http,
        CancellationToken cancellationToken
    )
    {
        JobActionRequest action = ToRequest(
            request.Group,
            request.Topic,
            JobAction.DeadLetter,
            request.Positions,
            request.MessageIds,
            request.Selection
        ) with
        {
            IsDryRun = request.DryRun,
            RunId = request.HasRunId ? ToRunId(request.RunId) : 0,
            Reason = request.HasReason ? request.Reason : null,
        };
        (V1.JobResult[] results, string? next) = await ApplyAsync(action, http, cancellationToken);
        V1.JobsDeadLetterResponse response = new() { Results = { results }, Changed = results.Count(static result => result.Changed) };
        JobMapping.Set(next, token => response.NextPageToken = token);
        return response;
    }

    public async ValueTask<Result<V1.JobsCancelResponse>> CancelAsync(
        V1.JobsCancelRequest request,
        HttpContext http,
        CancellationToken cancellationToken
    )
    {
        JobActionRequest action = ToRequest(
            request.Group,
            request.Topic,
            JobAction.Cancel,
            request.Positions,
            request.MessageIds,
            request.Selection
        ) with
        {
            IsDryRun = request.DryRun,
            RunId = request.HasRunId ? ToRunId(request.RunId) : 0,
            Reason = request.HasReason ? request.Reason : null,
            Origin = request.Origin is { } origin ? ToPosition(origin) : null,
        };
        (V1.JobResult[] results, string? next) = await ApplyAsync(action, http, cancellationToken);
        V1.JobsCancelResponse response = new() { Results = { results }, Changed = results.Count(static result => result.Changed) };
        JobMapping.Set(next, token => response.NextPageToken = token);
        return response;
    }

    private static JobActionRequest ToRequest(
        string group,
        string topic,
        JobAction action,
        IEnumerable<V1.JobPosition> positions,
        IEnumerable<string> ids,
        V1.JobSelection? selection
    ) =>
        new(group, topic, action)
        {
            Positions = [.. positions.Select(ToPosition)],
            MessageIds = [.. ids],
            Selection = selection is null ? null : JobMapping.FromWire(selection),
        };

    private static (PartitionIndex, Offset) ToPosition(V1.JobPosition position) =>
        position is { HasPartition: true, HasOffset: true }
            ? (new PartitionIndex(position.Partition), new Offset(position.Offset))
            : throw GrpcErrors.Of(new Error(ErrorCode.InvalidArgument, "a position needs both a partition and an offset"));

    private static long ToRunId(string text) =>
        UniqueJob.ParseRunId(text) is not 0 and long token
            ? token
            : throw GrpcErrors.Of(new Error(ErrorCode.InvalidArgument, "the run id is malformed: use the runId that the job shows"));

    private static void Audit(JobActionRequest request, JobResults applied, HttpContext http)
    {
        Job[] changed = [.. applied.Results.Where(static result => result.IsChanged).Select(static result => result.Job)];
        string outcome = request.Action switch
        {
            JobAction.Retry => "retried",
            JobAction.DeadLetter => "dead-lettered",
            _ => "cancelled",
        };
        AuditTrail.MakeCurrent(http);
        AuditTrail.Changed([
            new PlannedChange($"jobs of {request.Topic}", null, $"{changed.Length} of {applied.Results.Count} {outcome}"),
            .. changed.Select(job => new PlannedChange($"job {request.Topic}/{job.Partition.Partition}/{job.Offset}", null, outcome)),
        ]);
    }

    /// <exception cref="global::Grpc.Core.RpcException">The request was rejected, or no partition has responded.</exception>
    private async Task<(V1.JobResult[] Results, string? Next)> ApplyAsync(
        JobActionRequest request,
        HttpContext http,
        CancellationToken cancellationToken
    )
    {
        // The results of these requests reveal ids, keys or errors, or copy the messages to another topic.
        bool reads =
            request
            is { Action: JobAction.DeadLetter }
                or { MessageIds.Count: > 0 }
                or { Selection.Key: not null }
                or { Selection.Type: not null }
                or { Selection.ErrorText: not null };
        Error? denied = GroupAccess.AuthorizeOffsets(http, request.Group, request.Topic)
            ?? (reads ? access.Authorize(http, AccessActions.Consume, ResourceKind.Topic, request.Topic) : null);
        if (denied is { } error)
        {
            throw GrpcErrors.Of(error);
        }

        JobResults applied = (await Jobs.ApplyAsync(request, cancellationToken)).OrThrowRpc();
        if (applied.Results.Count > 0 && applied.Results.All(static result => result.Error.Code != ErrorCode.None))
        {
            throw GrpcErrors.Of(applied.Results[0].Error);
        }

        if (applied.Unavailable.Count > 0)
        {
            PartialResults.RequireAny(broker.Describe(request.Topic).OrThrowRpc(), applied.Unavailable);
        }

        if (!request.IsDryRun)
        {
            Audit(request, applied, http);
        }

        MetadataImage image = broker.Image;
        bool showsErrors = MayConsume(http, request.Topic);
        IEnumerable<JobResult> results = applied.Results.Concat(applied.Unavailable.Select(Skipped));
        return ([.. results.Select(result => JobMapping.ToWire(result, image, http, showsErrors))], applied.NextToken);
    }

    /// <summary>A skipped partition is a failed result, so that clients of every release report that the action is incomplete.</summary>
    private static JobResult Skipped(TopicPartition partition) =>
        new(new Job(partition, Offset.None, JobState.Unknown), false, null)
        {
            Error = new Error(ErrorCode.NotLeader, $"partition {partition.Partition} is unavailable, so its jobs were skipped"),
        };

    /// <summary>Returns the topics whose jobs the caller may read. Dead jobs also need the permission on the dead-letter topic.</summary>
    private async Task<Result<TopicImage[]>> FindReadableAsync(
        V1.JobsListRequest request,
        HttpContext http,
        CancellationToken cancellationToken
    )
    {
        if (request.HasTopic && access.Authorize(http, AccessActions.Consume, ResourceKind.Topic, request.Topic) is { } denied)
        {
            return denied;
        }

        IReadOnlyList<TopicImage> all = (
            await Jobs.FindTopicsAsync(request.Group, request.HasTopic ? request.Topic : null, cancellationToken)
        ).OrThrowRpc();
        TopicImage[] readable = [.. all.Where(topic => Sources(topic).All(source => MayConsume(http, source)))];
        if (readable.Length > 0 || all.Count == 0)
        {
            return readable;
        }

        // The denial is counted and audited, but its error would reveal the topic.
        access.Authorize(http, AccessActions.Consume, ResourceKind.Topic, Sources(all[0]).First(source => !MayConsume(http, source)));
        return new Error(
            ErrorCode.PermissionDenied,
            $"{http.Caller()} may not list these jobs of group '{request.Group}': that needs the consume permission on the topic that has their messages"
        );

        string[] Sources(TopicImage topic) =>
            request.State == V1.JobState.Dead ? [topic.Name, Jobs.DeadLetterTopicOf(request.Group, topic.Name)] : [topic.Name];
    }

    /// <summary>A result is the output of the group's workers, so it also needs the consume permission on the group.</summary>
    private V1.Job ToWire(Job job, MetadataImage image, string group, HttpContext http)
    {
        V1.Job wire = JobMapping.ToWire(job, image);
        wire.ResultHidden =
            job.Result is not null
            && access.IsOn
            && !access.Decide(http.Caller(), AccessActions.Consume, ResourceKind.Group, group).IsAllowed;
        JobMapping.Set(wire.ResultHidden ? null : job.Result, value => wire.Result = value);
        return wire;
    }

    private bool MayConsume(HttpContext http, string topic) =>
        !access.IsOn || access.Decide(http.Caller(), AccessActions.Consume, ResourceKind.Topic, topic).IsAllowed;
}
