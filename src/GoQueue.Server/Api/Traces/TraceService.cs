using GoQueue.Metadata.Access;
using GoQueue.Server.Protocols.Grpc;
using GoQueue.Server.Security;
using Grpc.Core;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Traces;

/// <summary><c>goqueue.v1.Traces</c> over gRPC.</summary>
internal sealed class TraceService(TraceAdmin admin) : V1.Traces.TracesBase
{
    [NeedsNoRight]
    public override Task<V1.TracesGetResponse> Get(V1.TracesGetRequest request, ServerCallContext context) => admin.GetAsync(request, context.GetHttpContext(), context.CancellationToken).AnswerAsync();

    [NeedsNoRight]
    public override Task<V1.TracesSearchResponse> Search(V1.TracesSearchRequest request, ServerCallContext context) => admin.SearchAsync(request, context.GetHttpContext(), context.CancellationToken).AnswerAsync();

    [Needs(AccessActions.Describe, ResourceKind.Cluster)]
    public override Task<V1.TracesDescribeResponse> Describe(V1.TracesDescribeRequest request, ServerCallContext context) => admin.DescribeAsync(context.CancellationToken).AnswerAsync();
}
