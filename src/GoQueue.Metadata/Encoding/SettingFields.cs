using System.Buffers;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Metadata.Cluster;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Settings;

namespace GoQueue.Metadata.Encoding;

/// <summary>
/// Encodes the node settings stored in the cluster (docs/internals/formats/metadata-commands.md). An empty value means unset.
/// </summary>
internal static class SettingFields
{
    public static void WriteSettingChanges(this IBufferWriter<byte> to, AlterSettingsCommand alter)
    {
        to.WriteName(alter.Node?.Value ?? string.Empty);
        to.WriteInt32(alter.Changes.Count);
        foreach (SettingChange change in alter.Changes)
        {
            to.WriteName(change.Key);
            to.WriteName(change.Value ?? string.Empty);
        }
    }

    public static AlterSettingsCommand ReadSettingChanges(this ref FieldReader from)
    {
        NodeId? node = from.ReadNodeOrNone();
        SettingChange[] changes = new SettingChange[from.ReadCount(itemSize: 4, AlterSettingsCommand.MaxChanges)];
        for (int i = 0; i < changes.Length; i++)
        {
            changes[i] = new SettingChange(
                from.ReadName(AlterSettingsCommand.MaxKeyLength),
                from.ReadName(AlterSettingsCommand.MaxValueLength) is { Length: > 0 } value ? value : null
            );
        }

        return new AlterSettingsCommand(node, changes);
    }

    public static void WriteStoredSettings(this IBufferWriter<byte> to, SettingRegistry settings)
    {
        to.WriteInt32(settings.Count);
        foreach (StoredSetting setting in settings)
        {
            to.WriteName(setting.Node?.Value ?? string.Empty);
            to.WriteName(setting.Key);
            to.WriteName(setting.Value);
        }
    }

    /// <summary>Returns null if the data is truncated, unsorted or out of range.</summary>
    public static SettingRegistry? ReadStoredSettings(this ref FieldReader from)
    {
        SettingRegistry settings = SettingRegistry.Empty;
        (string Node, string Key) previous = (string.Empty, string.Empty);
        int count = from.ReadCount(itemSize: 6, SettingRegistry.MaxSettings);
        for (int i = 0; i < count; i++)
        {
            NodeId? node = from.ReadNodeOrNone();
            (string Node, string Key) at = (node?.Value ?? string.Empty, from.ReadName(AlterSettingsCommand.MaxKeyLength));
            string value = from.ReadName(AlterSettingsCommand.MaxValueLength);
            int order = string.CompareOrdinal(previous.Node, at.Node);
            if (
                from.IsBroken
                || order > 0
                || (order == 0 && string.CompareOrdinal(previous.Key, at.Key) >= 0)
                || (node is { } named && ClusterName.Validate(named.Value, "node id") is not null)
                || AlterSettingsCommand.ValidateKey(at.Key) is not null
                || !AlterSettingsCommand.IsValue(value)
            )
            {
                return null;
            }

            settings = settings.With(node, at.Key, value);
            previous = at;
        }

        return from.IsBroken ? null : settings;
    }

    private static NodeId? ReadNodeOrNone(this ref FieldReader from) =>
        from.ReadName(ClusterName.MaxLength) is { Length: > 0 } name ? new NodeId(name) : null;
}
