using System.Buffers;
using GoQueue.Consensus.Core;
using GoQueue.Consensus.DotNext;
using GoQueue.Core;
using GoQueue.Metadata.Quorum;

namespace GoQueue.Consensus.Tests.DotNextEngine;

/// <summary>The bytes of docs/internals/protocols/raft-messages.md and raft-log.md that only this engine has.</summary>
public sealed class FollowCallTests
{
    private static readonly MemberId Leader = new(new NodeId("n1"), new Guid(1, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1));

    [Fact]
    public void A_question_is_what_the_table_says()
    {
        FollowLogRequest question = new(Commit: 5, Verified: 7, Term: -1, IsCounted: true, SnapshotIndex: 4, SnapshotHeld: 3);
        using SharedBuffer bytes = question.Write();

        Assert.Equal(
            "01" + "0000000000000005" + "0000000000000007" + "FFFFFFFFFFFFFFFF" + "01" + "0000000000000004" + "0000000000000003",
            Convert.ToHexString(bytes.Span)
        );
        Assert.Equal(question, FollowLogRequest.Read(bytes.Span));
    }

    [Fact]
    public void An_answer_is_read_as_it_was_written_and_damage_is_refused()
    {
        FollowLogResponse answer = new(
            3,
            Leader,
            9,
            6,
            [new LogItem(2, RaftEntryKind.Command, new byte[] { 1, 2 }), new LogItem(3, RaftEntryKind.NoOp, default)],
            new SnapshotPiece(4, 9, 3, new byte[] { 7 })
        );
        using SharedBuffer bytes = answer.Write();

        FollowLogResponse? read = FollowLogResponse.Read(bytes.Span);

        Assert.NotNull(read);
        Assert.Equal((3L, Leader, 9L, 6L), (read.Term, read.Leader!.Value, read.Commit, read.Start));
        Assert.Equal(
            [(2L, RaftEntryKind.Command, 2), (3L, RaftEntryKind.NoOp, 0)],
            read.Entries.Select(entry => (entry.Term, entry.Kind, entry.Payload.Length))
        );
        Assert.Equal((4L, 9L, 3L), (read.Snapshot.Index, read.Snapshot.TotalBytes, read.Snapshot.Position));
        Assert.Equal([7], read.Snapshot.Data.ToArray());
        for (int length = 0; length < bytes.Length; length++)
        {
            Assert.Null(FollowLogResponse.Read(bytes.Span[..length]));
        }

        Random random = new(1);
        byte[] damaged = new byte[bytes.Length];
        for (int i = 0; i < 2000; i++)
        {
            bytes.Span.CopyTo(damaged);
            damaged[random.Next(damaged.Length)] = (byte)random.Next(256);
            _ = FollowLogResponse.Read(damaged); // whatever it answers, it ends and takes no memory beyond the bytes
        }
    }

    [Fact]
    public void A_genesis_names_its_engine_only_when_it_is_not_the_builtin_one()
    {
        Genesis builtin = new("cluster", [new QuorumMember(Leader.Node, Leader.Incarnation, "host", 7000)], []);
        Genesis other = builtin with { Engine = MetadataEngine.DotNext };
        byte[] first = Write(builtin);
        byte[] second = Write(other);

        Assert.Equal((1, 2), (first[0], second[0]));
        Assert.Equal([.. first[1..], (byte)1], second[1..]);
        Assert.Equal(builtin, Genesis.Read(first).Value);
        Assert.Equal(other, Genesis.Read(second).Value);
        Assert.NotEqual(builtin, other);
        second[^1] = 9;
        Assert.Equal(ErrorCode.UnsupportedBatchVersion, Genesis.Read(second).Error.Code);
    }

    private static byte[] Write(Genesis genesis)
    {
        ArrayBufferWriter<byte> to = new();
        genesis.Write(to);
        return to.WrittenSpan.ToArray();
    }
}
