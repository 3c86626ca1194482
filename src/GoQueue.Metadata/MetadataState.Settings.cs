using GoQueue.Core;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Settings;

namespace GoQueue.Metadata;

/// <summary>Applies changes to the node settings stored in the cluster.</summary>
public sealed partial class MetadataState
{
    private MetadataOutcome AlterSettings(AlterSettingsCommand command, long version)
    {
        if (command.Node is { } node && !Image.TryGetBroker(node, out _))
        {
            return UnknownNode(node);
        }

        SettingRegistry settings = Image.Settings;
        foreach (SettingChange change in command.Changes)
        {
            settings = settings.With(command.Node, change.Key, change.Value);
        }

        if (settings.Count > SettingRegistry.MaxSettings)
        {
            return Refused(
                ErrorCode.PreconditionFailed,
                $"the cluster has reached the limit of {SettingRegistry.MaxSettings} stored settings"
            );
        }

        if (settings != Image.Settings)
        {
            Image = Image with { Version = version, Settings = settings };
        }

        return new MetadataOutcome.SettingsAltered(settings);
    }
}
