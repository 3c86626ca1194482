using System.Buffers;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Metadata.Commands;

namespace GoQueue.Metadata.Encoding;

/// <summary>Encodes a leader's ISR proposal (docs/internals/formats/metadata-commands.md).</summary>
internal static class InSyncFields
{
    public static void WriteInSync(this IBufferWriter<byte> to, AlterInSyncCommand alter)
    {
        to.WriteTopicId(alter.Partition.Topic);
        to.WriteInt32(alter.Partition.Partition.Value);
        to.WriteName(alter.Leader.Value);
        to.WriteInt32(alter.LeaderEpoch.Value);
        to.WriteInt32(alter.Expected.Value);
        to.WriteByte((byte)alter.Members.Count);
        foreach (InSyncMember member in alter.Members)
        {
            to.WriteName(member.Node.Value);
            to.WriteInt64(member.Epoch.Value);
        }
    }

    public static AlterInSyncCommand ReadInSync(this ref FieldReader from)
    {
        TopicPartition partition = new(from.ReadTopicId(), new PartitionIndex(from.ReadInt32()));
        NodeId leader = from.ReadNode();
        LeaderEpoch leaderEpoch = new(from.ReadInt32());
        PartitionEpoch expected = new(from.ReadInt32());
        InSyncMember[] members = new InSyncMember[from.ReadByte()];
        for (int i = 0; i < members.Length; i++)
        {
            members[i] = new InSyncMember(from.ReadNode(), new BrokerEpoch(from.ReadInt64()));
        }

        return new AlterInSyncCommand(partition, leader, leaderEpoch, expected, members);
    }
}
