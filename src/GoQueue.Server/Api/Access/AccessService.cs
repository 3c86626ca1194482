using GoQueue.Server.Protocols.Grpc;
using GoQueue.Server.Security;
using Grpc.Core;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Access;

/// <summary><c>goqueue.v1.Access</c> over gRPC.</summary>
internal sealed class AccessService(AccessAdmin admin) : V1.Access.AccessBase
{
    [NeedsAdmin]
    public override Task<V1.CreateKeyResponse> CreateKey(V1.CreateKeyRequest request, ServerCallContext context) => admin.CreateKeyAsync(request, context.CancellationToken).AnswerAsync();

    [NeedsAdmin]
    public override Task<V1.ListKeysResponse> ListKeys(V1.ListKeysRequest request, ServerCallContext context) => Task.FromResult(admin.ListKeys());

    [NeedsAdmin]
    public override Task<V1.RotateKeyResponse> RotateKey(V1.RotateKeyRequest request, ServerCallContext context) => admin.RotateKeyAsync(request, context.CancellationToken).AnswerAsync();

    [NeedsAdmin]
    public override Task<V1.RevokeKeyResponse> RevokeKey(V1.RevokeKeyRequest request, ServerCallContext context) => admin.RevokeKeyAsync(request, context.CancellationToken).AnswerAsync();

    [NeedsAdmin]
    public override Task<V1.AddRulesResponse> AddRules(V1.AddRulesRequest request, ServerCallContext context) => admin.AddRulesAsync(request, context.CancellationToken).AnswerAsync();

    [NeedsAdmin]
    public override Task<V1.ListRulesResponse> ListRules(V1.ListRulesRequest request, ServerCallContext context) => Task.FromResult(admin.ListRules());

    [NeedsAdmin]
    public override Task<V1.RemoveRuleResponse> RemoveRule(V1.RemoveRuleRequest request, ServerCallContext context) => admin.RemoveRuleAsync(request, context.CancellationToken).AnswerAsync();

    [NeedsAdmin]
    public override Task<V1.TestRulesResponse> TestRules(V1.TestRulesRequest request, ServerCallContext context) => admin.Test(request).AnswerAsync();
}
