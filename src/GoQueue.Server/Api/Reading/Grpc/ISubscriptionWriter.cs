using GoQueue.Broker.Operations;
using Grpc.Core;

namespace GoQueue.Server.Api.Reading.Grpc;

/// <summary>
/// Converts fetch results into subscription responses. To avoid an allocation per response, the object itself is passed to the gRPC
/// library, and <see cref="WriteTo"/> serializes the pending response.
/// </summary>
internal interface ISubscriptionWriter : IDisposable
{
    /// <summary>True once the client has as many messages as it asked for.</summary>
    bool IsDone { get; }

    /// <summary>Writes and flushes a result without retaining it. An error ends the subscription.</summary>
    ValueTask SendAsync(FetchResult result);

    void WriteTo(SerializationContext message);
}
