using System.Globalization;
using GoQueue.Metadata;
using GoQueue.Metadata.Settings;
using GoQueue.Server.Configuration;

namespace GoQueue.Server.Api.Node;

/// <summary>The settings that the cluster keeps for its nodes, with the one that the metadata has a field of its own for.</summary>
internal static class KeptSettings
{
    public static IEnumerable<StoredSetting> Of(MetadataImage image) => image.ReassignmentBytesPerSecond == 0
        ? image.Settings
        : image.Settings.Prepend(new StoredSetting(null, OptionCatalog.ReassignmentRate.Key, image.ReassignmentBytesPerSecond.ToString(CultureInfo.InvariantCulture)));
}
