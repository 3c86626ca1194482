using Grpc.Core;

namespace GoQueue.Server.Protocols.Grpc;

/// <summary>
/// Defines <c>goqueue.v1.GoQueue</c> methods with hand-written serialization, which avoids the copies and allocations of generated
/// messages.
/// </summary>
internal static class HotMethod
{
    public static Method<TRequest, TAnswer> Of<TRequest, TAnswer>(
        MethodType type,
        string name,
        Func<DeserializationContext, TRequest> read,
        Action<TAnswer, SerializationContext> write
    )
        where TRequest : class
        where TAnswer : class =>
        new(
            type,
            "goqueue.v1.GoQueue",
            name,
            Marshallers.Create(static (_, _) => throw new NotSupportedException("a server writes no requests"), read),
            Marshallers.Create<TAnswer>(write, static _ => throw new NotSupportedException("a server reads no answers"))
        );
}
