using GoQueue.Metadata.Access;
using GoQueue.Server.Protocols.Calls;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Schedules;

/// <summary>The calls for recurring schedules.</summary>
internal sealed class ScheduleCalls(ScheduleService schedules, ScheduleEndpoints rest) : IFeature
{
    public static void AddServices(IServiceCollection services)
    {
        services.AddSingleton<ScheduleService>();
        services.AddSingleton<ScheduleEndpoints>();
    }

    public void Declare(CallTable calls)
    {
        calls
            .Unary<V1.SchedulesCreateRequest, V1.SchedulesCreateResponse>(schedules.CreateAsync)
            .Needs(AccessActions.Publish, ResourceKind.Topic)
            .Audited(isFrequent: true)
            .Rest("POST /v1/schedules", ScheduleDocs.Create, rest.CreateAsync);

        calls
            .Unary<V1.SchedulesUpsertRequest, V1.SchedulesUpsertResponse>(schedules.UpsertAsync)
            .Needs(AccessActions.Publish, ResourceKind.Topic)
            .Audited(isFrequent: true)
            .Rest("PUT /v1/schedules/{topic}/{schedule}", ScheduleDocs.Upsert, rest.UpsertAsync);

        calls
            .Unary<V1.SchedulesListRequest, V1.SchedulesListResponse>(schedules.ListAsync)
            .Needs(AccessActions.Describe, ResourceKind.Topic);

        // Unlike the gRPC method, this route can list all topics. It authorizes each topic itself.
        calls.Rest("GET /v1/schedules", ScheduleDocs.List, rest.ListAsync).NeedsNoRight();

        calls
            .Unary<V1.SchedulesPreviewRequest, V1.SchedulesPreviewResponse>(schedules.Preview)
            .NeedsNoRight()
            .Rest("GET /v1/schedules/next", ScheduleDocs.Preview, rest.PreviewAsync);

        calls
            .Unary<V1.SchedulesGetRequest, V1.SchedulesGetResponse>(schedules.GetAsync)
            .Needs(AccessActions.Publish, ResourceKind.Topic)
            .Rest("GET /v1/schedules/{topic}/{schedule}", ScheduleDocs.Get, rest.GetAsync);

        calls
            .Unary<V1.SchedulesDeleteRequest, V1.SchedulesDeleteResponse>(schedules.DeleteAsync)
            .Needs(AccessActions.Publish, ResourceKind.Topic)
            .Audited()
            .Rest("DELETE /v1/schedules/{topic}/{schedule}", ScheduleDocs.Delete, status: 204)
            .FromRoute("topic", static (request, value) => request.Topic = value)
            .FromRoute("schedule", static (request, value) => request.Name = value);

        calls
            .Unary<V1.SchedulesPauseRequest, V1.SchedulesPauseResponse>(schedules.PauseAsync)
            .Needs(AccessActions.Publish, ResourceKind.Topic)
            .Audited()
            .Rest("POST /v1/schedules/{topic}/{schedule}/pause", ScheduleDocs.Pause, status: 204)
            .FromRoute("topic", static (request, value) => request.Topic = value)
            .FromRoute("schedule", static (request, value) => request.Name = value);
        calls
            .Unary<V1.SchedulesResumeRequest, V1.SchedulesResumeResponse>(schedules.ResumeAsync)
            .Needs(AccessActions.Publish, ResourceKind.Topic)
            .Audited()
            .Rest("POST /v1/schedules/{topic}/{schedule}/resume", ScheduleDocs.Resume, status: 204)
            .FromRoute("topic", static (request, value) => request.Topic = value)
            .FromRoute("schedule", static (request, value) => request.Name = value);
        calls
            .Unary<V1.SchedulesRunRequest, V1.SchedulesRunResponse>(schedules.RunAsync)
            .Needs(AccessActions.Publish, ResourceKind.Topic)
            .Audited()
            .Rest("POST /v1/schedules/{topic}/{schedule}/run", ScheduleDocs.Run, status: 204)
            .FromRoute("topic", static (request, value) => request.Topic = value)
            .FromRoute("schedule", static (request, value) => request.Name = value)
            .FromQuery(["runId"], static (request, query) =>
            {
                if (query.Text("runId") is { } id)
                {
                    request.RunId = id;
                }
            });
        calls
            .Rest("GET /v1/schedules/{topic}/{schedule}/next", ScheduleDocs.Next, rest.NextAsync)
            .Needs(AccessActions.Describe, ResourceKind.Topic);
    }
}
