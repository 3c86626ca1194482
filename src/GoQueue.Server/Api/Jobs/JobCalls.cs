using GoQueue.Metadata.Access;
using GoQueue.Server.Protocols.Calls;
using GoQueue.Server.Protocols.Rest;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Jobs;

/// <summary>The calls that show and control the single jobs of a group. <see cref="JobService"/> authorizes their topics.</summary>
internal sealed class JobCalls(JobService jobs) : IFeature
{
    public static void AddServices(IServiceCollection services) => services.AddSingleton<JobService>();

    public void Declare(CallTable calls)
    {
        DeclareQueries(calls);
        DeclareActions(calls);
    }

    private void DeclareQueries(CallTable calls)
    {
        calls
            .Unary<V1.JobsCountRequest, V1.JobsCountResponse>(jobs.CountAsync)
            .Needs(AccessActions.Describe, ResourceKind.Group)
            .Rest("GET /v1/groups/{group}/jobs/counts", JobDocs.Count)
            .FromRoute("group", static (request, value) => request.Group = value)
            .FromQuery(["topic"], JobQueries.Count);
        calls
            .Unary<V1.JobsListRequest, V1.JobsListResponse>(jobs.ListAsync)
            .Needs(AccessActions.Describe, ResourceKind.Group)
            .Rest("GET /v1/groups/{group}/jobs", JobDocs.List)
            .FromRoute("group", static (request, value) => request.Group = value)
            .FromQuery(["state", "topic", "key", "error", "type", "newestFirst", "pageSize", "pageToken"], JobQueries.List);
        calls
            .Unary<V1.JobsGetRequest, V1.JobsGetResponse>(jobs.GetAsync)
            .Needs(AccessActions.Describe, ResourceKind.Group)
            .Needs(AccessActions.Consume, ResourceKind.Topic)
            .EndsWithTheNode()
            .Rest("GET /v1/groups/{group}/topics/{topic}/job", JobDocs.Get)
            .FromRoute("group", static (request, value) => request.Group = value)
            .FromRoute("topic", static (request, value) => request.Topic = value)
            .FromQuery(["partition", "offset", "messageId", "runId", "waitMs", "originPartition", "originOffset"], JobQueries.Get)
            .Returns(static response => response.Job);
    }

    private void DeclareActions(CallTable calls)
    {
        calls
            .Unary<V1.JobsRetryRequest, V1.JobsRetryResponse>(jobs.RetryAsync)
            .Needs(AccessActions.Alter, ResourceKind.Group)
            .Needs(AccessActions.Describe, ResourceKind.Topic)
            .Rest("POST /v1/groups/{group}/jobs/retry", JobDocs.Retry)
            .AcceptsDryRunOnly()
            .FromBody()
            .From(static (request, http) => RestContext.CheckRouteValue(http, "group", request.Group))
            .FromRoute("group", static (request, value) => request.Group = value)
            .FromQuery(["dryRun"], static (request, query) => request.DryRun |= query.Flag("dryRun"));
        calls
            .Unary<V1.JobsDeadLetterRequest, V1.JobsDeadLetterResponse>(jobs.DeadLetterAsync)
            .Needs(AccessActions.Alter, ResourceKind.Group)
            .Needs(AccessActions.Describe, ResourceKind.Topic)
            .Rest("POST /v1/groups/{group}/jobs/dead-letter", JobDocs.DeadLetter)
            .AcceptsDryRunOnly()
            .FromBody()
            .From(static (request, http) => RestContext.CheckRouteValue(http, "group", request.Group))
            .FromRoute("group", static (request, value) => request.Group = value)
            .FromQuery(["dryRun"], static (request, query) => request.DryRun |= query.Flag("dryRun"));
        calls
            .Unary<V1.JobsCancelRequest, V1.JobsCancelResponse>(jobs.CancelAsync)
            .Needs(AccessActions.Alter, ResourceKind.Group)
            .Needs(AccessActions.Describe, ResourceKind.Topic)
            .Rest("POST /v1/groups/{group}/jobs/cancel", JobDocs.Cancel)
            .AcceptsDryRunOnly()
            .FromBody()
            .From(static (request, http) => RestContext.CheckRouteValue(http, "group", request.Group))
            .FromRoute("group", static (request, value) => request.Group = value)
            .FromQuery(["dryRun"], static (request, query) => request.DryRun |= query.Flag("dryRun"));
    }
}
