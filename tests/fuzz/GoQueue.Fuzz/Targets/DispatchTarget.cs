using GoQueue.Broker.Delivery.Operations;
using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Groups;

namespace GoQueue.Fuzz.Targets;

/// <summary>No reader of a dispatch message throws, and a readiness response or a release is rejected or canonical.</summary>
internal sealed class DispatchTarget : IFuzzTarget
{
    private static readonly Readiness Ready = new(new LeaderEpoch(2), 9, 0b101, IsThrottled: true);

    public string Name => "dispatch";

    public IEnumerable<byte[]> Seeds { get; } =
    [
        Bytes(new ReadinessQuery(default, "worker", [default]).Encode()),
        Bytes(new ReadinessReply(3, [Ready]).Encode()),
        Bytes(DeliveryNotice.Encode([new(default, default, Ready, 0), new(default, default, null, 7)])),
        new ReleaseOperation(default, [7, 8]).ToOperation().Body.ToArray(),
        new LeaseRequest(default, 0, GroupStart.Earliest, 1, 1, 1, null, "worker")
        {
            Origin = new LeaseOrigin(new NodeId("n1"), 7, PriorityLane.High, MayFill: true),
            CallAge = TimeSpan.FromMilliseconds(3),
        }
            .ToOperation()
            .Body.ToArray(),
    ];

    public void Run(ReadOnlySpan<byte> input)
    {
        _ = ReadinessQuery.Read(input);
        _ = DeliveryNotice.Read(input);
        _ = LeaseRequest.Read(input);
        _ = LeaseReply.Read(input);
        Invariant.Check(
            ReadinessReply.Read(input) is not { } reply || input.SequenceEqual(Bytes(reply.Encode())),
            "a response is canonical"
        );
        Invariant.Check(
            ReleaseOperation.Read(input) is not { } release || input.SequenceEqual(release.ToOperation().Body.Span),
            "a release is canonical"
        );
    }

    private static byte[] Bytes(SharedBuffer encoded)
    {
        using (encoded)
        {
            return encoded.Span.ToArray();
        }
    }
}
