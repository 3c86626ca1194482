using GoQueue.Metadata.Access;
using GoQueue.Server.Protocols.Calls;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Tiering;

/// <summary>The calls of <c>goqueue tiering</c>.</summary>
internal sealed class TieringCalls(TieringService tiering) : IFeature
{
    public static void AddServices(IServiceCollection services) => services.AddSingleton<TieringNodes>().AddSingleton<TieringService>();

    public void Declare(CallTable calls)
    {
        calls
            .Unary<V1.TieringGetStatusRequest, V1.TieringGetStatusResponse>(
                (V1.TieringGetStatusRequest _, CancellationToken token) => tiering.GetStatusAsync(token)
            )
            .Needs(AccessActions.Describe, ResourceKind.Cluster)
            .Rest("GET /v1/admin/tiering", TieringDocs.GetStatus);

        calls
            .Unary<V1.TieringListPartitionsRequest, V1.TieringListPartitionsResponse>(tiering.ListPartitionsAsync)
            .Needs(AccessActions.Describe, ResourceKind.Topic)
            .Rest("GET /v1/topics/{topic}/tiering", TieringDocs.ListPartitions)
            .FromRoute("topic", static (request, value) => request.Topic = value);

        calls
            .Unary<V1.TieringCheckRequest, V1.TieringCheckResponse>((V1.TieringCheckRequest _, CancellationToken _) => tiering.CheckAsync())
            .Needs(AccessActions.Alter, ResourceKind.Cluster)
            .Rest("POST /v1/admin/tiering/check", TieringDocs.Check)
            .FromBody();

        calls
            .Unary<V1.TieringVerifyRequest, V1.TieringVerifyResponse>(tiering.VerifyAsync)
            .Needs(AccessActions.Alter, ResourceKind.Cluster)
            .Audited(isFrequent: true)
            .Rest("POST /v1/admin/tiering/verify", TieringDocs.Verify)
            .FromBody();
    }
}
