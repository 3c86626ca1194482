using GoQueue.Broker.Operations;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Publishing.Grpc;

/// <summary>The <c>goqueue.v1.Acks</c> numbers, where 0 means the default, all.</summary>
internal static class WireAcks
{
    /// <summary>Returns false for an undefined enum value.</summary>
    public static bool TryParse(int wire, out Acks acks)
    {
        acks = wire == (int)V1.Acks.Unspecified ? Acks.All : (Acks)(wire - 1);
        return (uint)wire <= (uint)V1.Acks.All;
    }

    public static ulong ToWire(Acks acks) => (ulong)acks + 1;
}
