using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;

namespace GoQueue.Server.Protocols.Grpc;

/// <summary>Builds gRPC methods from the descriptors of <c>proto/</c>, where every method has its own request type.</summary>
internal static class ProtobufMethod
{
    public static MethodDescriptor Find<TRequest>()
        where TRequest : IMessage, new()
    {
        MessageDescriptor request = new TRequest().Descriptor;
        return request.File.Services.SelectMany(static service => service.Methods).SingleOrDefault(method => method.InputType == request)
            ?? throw new InvalidOperationException($"no method in {request.File.Name} takes {request.Name}");
    }

    public static Method<TRequest, TResponse> Unary<TRequest, TResponse>()
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage
    {
        MethodDescriptor method = Find<TRequest>();
        if (method.OutputType.ClrType != typeof(TResponse) || method.IsClientStreaming || method.IsServerStreaming)
        {
            throw new InvalidOperationException($"{method.FullName} is not a unary method that returns {typeof(TResponse).Name}");
        }

        MessageParser<TRequest> parser = (MessageParser<TRequest>)method.InputType.Parser;
        return new Method<TRequest, TResponse>(
            MethodType.Unary,
            method.Service.FullName,
            method.Name,
            Marshallers.Create<TRequest>(Write, message => parser.ParseFrom(message.PayloadAsReadOnlySequence())),
            Marshallers.Create<TResponse>(Write, static _ => throw new NotSupportedException("a server reads no responses"))
        );
    }

    private static void Write(IMessage message, SerializationContext context)
    {
        context.SetPayloadLength(message.CalculateSize());
        message.WriteTo(context.GetBufferWriter());
        context.Complete();
    }
}
