using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.Metadata.Groups;

namespace GoQueue.Broker.Tests.Groups;

public sealed class GroupCallTests
{
    private static readonly GroupId Group = new(new Guid(1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11));

    /// <summary>The bytes follow docs/internals/protocols/group-calls.md.</summary>
    private static readonly string[] GoldenCalls =
    [
        "01010000000000000007000000010002000304050607"
            + "08090a0b"
            + "000000090000000000000000000000010004776f726b"
            + "000131"
            + "00007530"
            + "00000002"
            + "000161"
            + "000162",
        "01020000000000000007000000010002000304050607"
            + "08090a0b"
            + "00000003"
            + "00000005"
            + "00000001"
            + "00000008000000000000000000000001"
            + "00000004",
        "01030000000000000007000000010002000304050607" + "08090a0b" + "00000003",
        "01040000000000000007000000010002000304050607"
            + "08090a0b"
            + "00000003"
            + "01"
            + "00000009000000000000000000000001"
            + "000163"
            + "00000001"
            + "000170"
            + "000000020102"
            + "00000000"
            + "000003e8",
        "01040000000000000007000000010002000304050607" + "08090a0b" + "00000003" + "03" + "00000005",
    ];

    public static TheoryData<string> Golden => [.. GoldenCalls];

    [Fact]
    public void Calls_are_written_as_documented()
    {
        MemberImage member = new()
        {
            Id = new MemberId(Group, 0),
            JoinId = new(new Guid(9, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1)),
            InstanceId = "work",
            ClientHost = "1",
            SessionTimeout = TimeSpan.FromSeconds(30),
            Topics = ["a", "b"],
        };
        GroupCall[] calls =
        [
            new GroupCall.Join(Group, 7, member),
            new GroupCall.Heartbeat(Group, 7, 3, 5, [new(new TopicId(new Guid(8, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1)), new PartitionIndex(4))]),
            new GroupCall.Leave(Group, 7, 3),
            new GroupCall.Round(
                Group,
                7,
                3,
                new RoundStep.Offer(member.JoinId.Value, "c", [new RoundPart("p", [1, 2])], TimeSpan.FromSeconds(1))
            ),
            new GroupCall.Round(Group, 7, 3, new RoundStep.Check(5)),
        ];

        Assert.Equal(GoldenCalls, calls.Select(call => Convert.ToHexStringLower(call.Encode().Span)));
    }

    [Theory]
    [MemberData(nameof(Golden))]
    public void A_call_reads_back_and_any_other_length_is_refused(string hex)
    {
        byte[] bytes = Convert.FromHexString(hex);

        Assert.Equal(hex, Convert.ToHexStringLower(GroupCall.Decode(bytes).Value.Encode().Span));
        for (int length = 0; length < bytes.Length; length++)
        {
            Assert.Equal(ErrorCode.MalformedRequest, GroupCall.Decode(bytes.AsSpan(0, length)).Error.Code);
        }

        Assert.Equal(ErrorCode.MalformedRequest, GroupCall.Decode([.. bytes, 0]).Error.Code);
        bytes[0] = 2;
        Assert.Equal(ErrorCode.UnsupportedBatchVersion, GroupCall.Decode(bytes).Error.Code);
    }

    [Fact]
    public void An_answer_reads_back()
    {
        GroupCallResponse answer = new(3, 1 << 20);

        Assert.Equal(answer, GroupCallResponse.Decode(answer.Encode().Span).Value);
        Assert.Equal(ErrorCode.Internal, GroupCallResponse.Decode([1, 2, 3]).Error.Code);
    }
}
