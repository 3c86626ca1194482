using System.Buffers;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Offsets;

namespace GoQueue.Metadata.Encoding;

/// <summary>The optional snapshot section with the protocol states and stored offsets of groups, and the commands of rebalances.</summary>
internal static class KafkaGroupFields
{
    private const byte Section = 110;

    /// <summary>Writes nothing if no Kafka client has used a group.</summary>
    public static void WriteKafkaGroups(this IBufferWriter<byte> to, MetadataImage image)
    {
        if (!IsUsed(image.GroupRegistry, image.Offsets))
        {
            return;
        }

        to.WriteByte(Section);
        foreach (GroupProtocol? protocol in image.Groups.Select(static group => group.Protocol))
        {
            to.WriteBoolean(protocol is not null);
            if (protocol is not null)
            {
                to.WriteText(protocol.ClassicType);
                to.WriteInt32(protocol.Generation);
                to.WriteByte((byte)protocol.Phase);
            }
        }

        to.WriteOffsets(image.Offsets);
    }

    /// <summary>Reads the section if it is next. Breaks the reader if the section is invalid.</summary>
    public static OffsetRegistry ReadKafkaGroups(this ref FieldReader from, ref GroupRegistry groups)
    {
        FieldReader ahead = from;
        if (ahead.ReadByte() != Section)
        {
            return OffsetRegistry.Empty;
        }

        from.ReadByte();
        bool isValid = true;
        foreach (GroupImage group in groups.InNameOrder)
        {
            if (from.ReadBoolean())
            {
                GroupProtocol protocol = new(from.ReadText(MemberProfile.MaxTextLength), from.ReadInt32(), (RebalancePhase)from.ReadByte());
                isValid &= Enum.IsDefined(protocol.Phase) && protocol.Generation >= 0 && protocol.Generation <= group.Epoch;
                groups = groups.Replace(group with { Protocol = protocol });
            }
        }

        OffsetRegistry offsets = from.ReadOffsets();
        if (!isValid || !IsUsed(groups, offsets))
        {
            from.Break();
        }

        return offsets;
    }

    /// <summary>Reads the field that version 2 of a rebalance adds. A rebalance without a phase is encoded as version 1.</summary>
    public static RebalancePhase ReadPhase(this ref FieldReader from)
    {
        RebalancePhase phase = (RebalancePhase)from.ReadByte();
        if (phase == RebalancePhase.None)
        {
            from.Break();
        }

        return phase;
    }

    public static void WriteMemberUpdate(this IBufferWriter<byte> to, UpdateMembersCommand update)
    {
        to.WriteGroupId(update.Id);
        to.WriteMembers(update.Members, withEpochs: false);
    }

    public static UpdateMembersCommand ReadMemberUpdate(this ref FieldReader from)
    {
        GroupId group = from.ReadGroupId();
        return new UpdateMembersCommand(group, from.ReadMembers(group, RebalanceGroupCommand.MaxItems, withEpochs: false));
    }

    private static bool IsUsed(GroupRegistry groups, OffsetRegistry offsets) =>
        offsets.Sequence > 0 || groups.InNameOrder.Any(static group => group.Protocol is not null);
}
