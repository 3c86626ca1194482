using System.Globalization;
using Google.Protobuf;
using GoQueue.Core;
using GoQueue.Server.Protocols.Rest;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.DeadLetters;

/// <summary><c>/v1/redrives</c>: plans and jobs that send dead letters again.</summary>
internal sealed class RedriveEndpoints(RestContext rest, RedriveAdmin admin)
{
    public async Task PlanAsync(HttpContext context)
    {
        if (await rest.ReadMessageAsync<V1.RedrivesPlanRequest>(context) is { } request)
        {
            await JsonReply.AnswerAsync(context, await admin.PlanAsync(context, request, context.RequestAborted), static answer => answer.Redrive, StatusCodes.Status201Created);
        }
    }

    public Task ListAsync(HttpContext context) => JsonReply.AnswerAsync<V1.RedrivesListResponse>(context, admin.List(), static answer => answer);

    public Task GetAsync(HttpContext context) => AnswerAsync(context, admin.GetAsync, static answer => answer.Redrive);

    public Task StartAsync(HttpContext context) => AnswerAsync(context, admin.StartAsync, static answer => answer.Redrive, StatusCodes.Status202Accepted);

    public Task PauseAsync(HttpContext context) => AnswerAsync(context, admin.PauseAsync, static answer => answer.Redrive);

    public Task CancelAsync(HttpContext context) => AnswerAsync(context, admin.CancelAsync, static answer => answer.Redrive);

    private static async Task AnswerAsync<T>(HttpContext context, Func<HttpContext, long, CancellationToken, ValueTask<Result<T>>> ask, Func<T, IMessage> toMessage, int status = StatusCodes.Status200OK)
    {
        Result<T> answer = long.TryParse((string)context.Request.RouteValues["redrive"]!, NumberStyles.None, CultureInfo.InvariantCulture, out long id)
            ? await ask(context, id, context.RequestAborted)
            : new Error(ErrorCode.InvalidArgument, "a redrive id must be an integer of 1 or more");
        await JsonReply.AnswerAsync(context, answer, toMessage, status);
    }
}
