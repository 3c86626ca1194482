using GoQueue.Metadata.Access;
using GoQueue.Server.Protocols.Grpc;
using GoQueue.Server.Security;
using Grpc.Core;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.DeadLetters;

/// <summary><c>goqueue.v1.Redrives</c> over gRPC.</summary>
internal sealed class RedriveService(RedriveAdmin admin) : V1.Redrives.RedrivesBase
{
    [Needs(AccessActions.Consume, ResourceKind.Topic)]
    public override Task<V1.RedrivesPlanResponse> Plan(V1.RedrivesPlanRequest request, ServerCallContext context) => admin.PlanAsync(context.GetHttpContext(), request, context.CancellationToken).AnswerAsync();

    [Audited]
    [NeedsNoRight] // but that to its topics, which the answer says
    public override Task<V1.RedrivesStartResponse> Start(V1.RedrivesStartRequest request, ServerCallContext context) => admin.StartAsync(context.GetHttpContext(), request.Id, context.CancellationToken).AnswerAsync();

    [Audited]
    [NeedsNoRight] // but that to its topics, which the answer says
    public override Task<V1.RedrivesPauseResponse> Pause(V1.RedrivesPauseRequest request, ServerCallContext context) => admin.PauseAsync(context.GetHttpContext(), request.Id, context.CancellationToken).AnswerAsync();

    [Audited]
    [NeedsNoRight] // but that to its topics, which the answer says
    public override Task<V1.RedrivesCancelResponse> Cancel(V1.RedrivesCancelRequest request, ServerCallContext context) => admin.CancelAsync(context.GetHttpContext(), request.Id, context.CancellationToken).AnswerAsync();

    [NeedsNoRight]
    public override Task<V1.RedrivesGetResponse> Get(V1.RedrivesGetRequest request, ServerCallContext context) => admin.GetAsync(context.GetHttpContext(), request.Id, context.CancellationToken).AnswerAsync();

    [NeedsNoRight]
    public override Task<V1.RedrivesListResponse> List(V1.RedrivesListRequest request, ServerCallContext context) => Task.FromResult(admin.List());
}
