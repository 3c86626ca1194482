using GoQueue.Metadata.Access;
using GoQueue.Server.Protocols.Calls;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Traces;

/// <summary>The calls that search message traces. Any node serves them.</summary>
internal sealed class TraceCalls(TraceAdmin admin) : IFeature
{
    public static void AddServices(IServiceCollection services)
    {
        services.AddSingleton<TraceAdmin>();
    }

    public void Declare(CallTable calls)
    {
        UnaryCall<V1.TracesSearchRequest, V1.TracesSearchResponse> search = calls
            .Unary<V1.TracesSearchRequest, V1.TracesSearchResponse>(admin.SearchAsync)
            .NeedsNoRight();

        search.Rest("GET /v1/traces", TraceDocs.List).FromQuery(["limit"], TraceQueryString.ReadLimit);

        search.Rest("GET /v1/traces/search", TraceDocs.Search).FromQuery(TraceQueryString.SearchParameters, TraceQueryString.ReadSearch);

        calls
            .Unary<V1.TracesDescribeRequest, V1.TracesDescribeResponse>((_, token) => admin.DescribeAsync(token))
            .Needs(AccessActions.Describe, ResourceKind.Cluster)
            .Rest("GET /v1/traces/stats", TraceDocs.Stats);

        calls
            .Unary<V1.TracesGetRequest, V1.TracesGetResponse>(admin.GetAsync)
            .NeedsNoRight()
            .Rest("GET /v1/traces/{traceId}", TraceDocs.Get)
            .FromRoute("traceId", static (request, value) => request.TraceId = value);
    }
}
