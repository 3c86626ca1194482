using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.Metadata.Groups;

namespace GoQueue.Fuzz.Targets;

/// <summary>What nodes ask the coordinators of consumer groups, and their answers: refused, or canonical.</summary>
internal sealed class GroupCallTarget : IFuzzTarget
{
    private static readonly GroupId Group = new(new Guid(7, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1));

    public string Name => "group-call";

    public IEnumerable<byte[]> Seeds { get; } =
    [
        Bytes(
            new GroupCall.Join(
                Group,
                7,
                new MemberImage
                {
                    Id = new MemberId(Group, 0),
                    JoinId = JoinId.Of("a"),
                    ClientHost = "h",
                    SessionTimeout = TimeSpan.FromSeconds(30),
                    Topics = ["a", "b"],
                }
            ).Encode()
        ),
        Bytes(
            new GroupCall.Heartbeat(
                Group,
                7,
                3,
                5,
                [new(new TopicId(new Guid(8, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1)), new PartitionIndex(4))]
            ).Encode()
        ),
        Bytes(
            new GroupCall.Join(
                Group,
                7,
                new MemberImage
                {
                    Id = new MemberId(Group, 0),
                    JoinId = JoinId.Of("b"),
                    ClientHost = "h",
                    SessionTimeout = TimeSpan.FromSeconds(45),
                    Topics = ["a"],
                    Profile = new()
                    {
                        ClientId = "c",
                        ProtocolType = "consumer",
                        Protocols = ["range"],
                        RebalanceTimeoutMillis = 300_000,
                    },
                }
            ).Encode()
        ),
        Bytes(new GroupCall.Leave(Group, 7, 3).Encode()),
        Bytes(new GroupCall.Round(Group, 7, 3, new RoundStep.Describe()).Encode()),
        Bytes(
            new GroupCall.Round(
                Group,
                7,
                3,
                new RoundStep.Offer(Group.Value, "connect", [new RoundPart("eager", [1, 2])], TimeSpan.FromMinutes(1))
            ).Encode()
        ),
        Bytes(
            new GroupCall.Round(
                Group,
                7,
                3,
                new RoundStep.Sync(4, [new RoundPart("m-3", [1]) { Partitions = [new(new TopicId(Group.Value), new PartitionIndex(4))] }])
            ).Encode()
        ),
        Bytes(new GroupCallResponse(3, 1000).Encode()),
        Bytes(
            new GroupCallResponse(3, 1000)
            {
                Round = new AssignmentRoundResponse(RoundOutcome.Done)
                {
                    Generation = 4,
                    Protocol = "eager",
                    Leader = "m-3",
                    Parts = [new RoundPart("m-3", [1, 2])],
                },
            }.Encode()
        ),
    ];

    public void Run(ReadOnlySpan<byte> input)
    {
        if (GroupCall.Decode(input).TryGet(out GroupCall? call, out _))
        {
            Invariant.Check(input.SequenceEqual(Bytes(call.Encode())), "a call is written back the same");
        }

        if (GroupCallResponse.Decode(input).TryGet(out GroupCallResponse answer, out _))
        {
            Invariant.Check(input.SequenceEqual(Bytes(answer.Encode())), "an answer is written back the same");
        }
    }

    private static byte[] Bytes(SharedBuffer buffer)
    {
        using (buffer)
        {
            return buffer.Span.ToArray();
        }
    }
}
