using Google.Protobuf;
using GoQueue.Contracts.V1;
using GoQueue.Core;
using Microsoft.AspNetCore.Http;
using ErrorCode = GoQueue.Core.ErrorCode;

namespace GoQueue.Client.Tests.Fixtures;

/// <summary>Consumer groups: one of them, whose members and owners a test decides.</summary>
internal sealed partial class ScriptedServer
{
    public ScriptedGroup Group => Metadata.Group;

    /// <summary>Asked after every call of a group took effect: true cuts the connection instead of answering.</summary>
    public Func<string, bool> CutGroupCall { get; set; } = _ => false;

    private async Task GroupCallAsync(HttpContext context, string method, byte[] request)
    {
        (IMessage? answer, ErrorCode code) =
            method == "Poll"
                ? (await Group.PollAsync(GroupsPollRequest.Parser.ParseFrom(request), Metadata, context.RequestAborted), ErrorCode.None)
                : Group.Answer(method, request);
        if (CutGroupCall(method))
        {
            Cut(context);
            return;
        }

        if (answer is null)
        {
            Fail(context, code, $"scripted refusal of {method}");
            return;
        }

        try
        {
            await WriteFrameAsync(context.Response.Body, answer);
            context.Response.AppendTrailer("grpc-status", "0");
        }
        catch (OperationCanceledException)
        {
            // the client left
        }
    }
}
