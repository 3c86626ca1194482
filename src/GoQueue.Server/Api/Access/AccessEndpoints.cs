using System.Globalization;
using Google.Protobuf;
using GoQueue.Core;
using GoQueue.Server.Protocols.Rest;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Access;

/// <summary><c>/v1/admin/keys</c> and <c>/v1/admin/acls</c>: API keys and rules, for admins.</summary>
internal sealed class AccessEndpoints(RestContext rest, AccessAdmin admin)
{
    private static readonly string[] RemovalParameters = ["force", .. PlannedCall.Parameters];

    public async Task CreateKeyAsync(HttpContext context)
    {
        if (await rest.ReadMessageAsync<V1.CreateKeyRequest>(context) is { } request)
        {
            await AnswerAsync(context, await admin.CreateKeyAsync(request, context.RequestAborted), StatusCodes.Status201Created);
        }
    }

    public Task ListKeysAsync(HttpContext context) => AnswerAsync<V1.ListKeysResponse>(context, admin.ListKeys());

    public async Task RotateKeyAsync(HttpContext context)
    {
        if (await rest.ReadMessageAsync<V1.RotateKeyRequest>(context) is { } request)
        {
            request.Id = (string)context.Request.RouteValues["key"]!;
            await PlannedCall.AnswerAsync(context, request, admin.RotateKeyAsync, static answer => answer, StatusCodes.Status201Created);
        }
    }

    public Task RevokeKeyAsync(HttpContext context) => RemoveAsync(context, force => new V1.RevokeKeyRequest { Id = (string)context.Request.RouteValues["key"]!, Force = force }, admin.RevokeKeyAsync);

    public async Task AddRulesAsync(HttpContext context)
    {
        if (await rest.ReadMessageAsync<V1.AddRulesRequest>(context) is { } request)
        {
            await PlannedCall.AnswerAsync(context, request, admin.AddRulesAsync, static answer => answer, StatusCodes.Status201Created);
        }
    }

    public Task ListRulesAsync(HttpContext context) => AnswerAsync<V1.ListRulesResponse>(context, admin.ListRules());

    public Task RemoveRuleAsync(HttpContext context) => long.TryParse((string)context.Request.RouteValues["rule"]!, NumberStyles.None, CultureInfo.InvariantCulture, out long id)
        ? RemoveAsync(context, force => new V1.RemoveRuleRequest { Id = id, Force = force }, admin.RemoveRuleAsync)
        : Problem.WriteAsync(context, ErrorCode.InvalidArgument, "the ACL id in the path must be an integer of 1 or more");

    public async Task TestAsync(HttpContext context)
    {
        if (await rest.ReadMessageAsync<V1.TestRulesRequest>(context) is { } request)
        {
            await AnswerAsync(context, admin.Test(request));
        }
    }

    private static Task AnswerAsync<T>(HttpContext context, Result<T> result, int status = StatusCodes.Status200OK)
        where T : IMessage => JsonReply.AnswerAsync(context, result, static answer => answer, status);

    private static Task RemoveAsync<TRequest, TResponse>(HttpContext context, Func<bool, TRequest> toRequest, Func<TRequest, CancellationToken, ValueTask<Result<TResponse>>> remove)
        where TRequest : V1.IPlannedRequest
        where TResponse : V1.IPlannedResponse
    {
        QueryReader query = new(context.Request.Query, RemovalParameters);
        TRequest request = toRequest(query.Flag("force"));
        return query.Error is { } mistake ? Problem.WriteAsync(context, mistake) : PlannedCall.AnswerAsync(context, request, remove);
    }
}
