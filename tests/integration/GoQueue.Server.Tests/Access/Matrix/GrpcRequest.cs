using System.Text;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using GoQueue.Server.Protocols.Grpc;
using GoQueue.Server.Tests.Grpc;
using Grpc.AspNetCore.Server;
using Grpc.Core;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Tests.Access.Matrix;

/// <param name="Method">The full name, such as <c>/goqueue.v1.Groups/Ack</c>.</param>
/// <param name="Json">The request message in the JSON form of Protobuf.</param>
internal sealed record GrpcRequest(string Method, string Json) : Request
{
    public static IEnumerable<IMethod> Methods(SecureNode node) =>
        node
            .Node.Host.Services.GetRequiredService<EndpointDataSource>()
            .Endpoints.Select(static endpoint => endpoint.Metadata.GetMetadata<GrpcMethodMetadata>()?.Method)
            .OfType<IMethod>();

    /// <summary>The request type and the response type.</summary>
    public MessageDescriptor[] MessageTypes(SecureNode node)
    {
        MethodDescriptor found = node
            .Node.Host.Services.GetRequiredService<ServedServices>()
            .All.SelectMany(static service => service.Methods)
            .Single(method => $"/{method.Service.FullName}/{method.Name}" == Method);
        return [found.InputType, found.OutputType];
    }

    public override async Task<Reply> SendAsync(SecureNode node, string? key)
    {
        MessageDescriptor[] types = MessageTypes(node);
        IMessage request = JsonParser.Default.Parse(Json, types[0]);
        (string, string)[] headers = key is null ? [] : [("authorization", $"Bearer {key}")];
        using GrpcWireClient client = new(new Uri($"http://{node.Node.Host.Addresses.Grpc}"));
        if (Method.EndsWith("/Watch", StringComparison.Ordinal))
        {
            return await ReadFirstAsync(client, request, headers);
        }

        GrpcAnswer answer = await client.CallAsync(Method, request, headers);
        string text = answer.Message + string.Concat(answer.Messages.Select(Encoding.Latin1.GetString));
        return answer.Status != StatusCode.OK
            ? new Reply(answer.ErrorName ?? $"{answer.Status}", text)
            : new Reply(ErrorIn(types[1].Parser.ParseFrom(answer.Messages[0])), text);
    }

    /// <summary>A health watch never ends.</summary>
    private async Task<Reply> ReadFirstAsync(GrpcWireClient client, IMessage request, (string, string)[] headers)
    {
        await using GrpcDuplex stream = await client.OpenAsync(Method, headers);
        await stream.WriteAsync(request);
        stream.CompleteWriting();
        return new Reply(await stream.ReadAsync<Google.Protobuf.WellKnownTypes.Empty>() is null ? "no message" : null, string.Empty);
    }

    /// <summary>Some methods report errors per item.</summary>
    private static string? ErrorIn(IMessage response)
    {
        V1.ErrorCode error = response switch
        {
            V1.PublishStreamResponse batch => batch.Error,
            V1.PublishResponse published => published.Results.Max(static result => result.Error),
            V1.GetMetadataResponse { DeniedTopics.Count: > 0 } => V1.ErrorCode.PermissionDenied,
            _ => V1.ErrorCode.Unspecified,
        };
        return error == V1.ErrorCode.Unspecified ? null : Core.ErrorCodes.Name((Core.ErrorCode)error);
    }
}
