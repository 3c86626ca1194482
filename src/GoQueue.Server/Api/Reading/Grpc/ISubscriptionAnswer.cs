using GoQueue.Broker.Operations;
using Grpc.Core;

namespace GoQueue.Server.Api.Reading.Grpc;

/// <summary>
/// Turns fetch results into the answers of a subscription. It is itself the answer that the gRPC library is given, so that none is made for each:
/// <see cref="WriteTo"/> writes the one that is ready at that moment.
/// </summary>
internal interface ISubscriptionAnswer : IDisposable
{
    /// <summary>True once the client has as many messages as it asked for.</summary>
    bool IsDone { get; }

    /// <summary>Writes and flushes; does not keep the result. A refusal ends the subscription.</summary>
    ValueTask SendAsync(FetchResult result);

    void WriteTo(SerializationContext message);
}
