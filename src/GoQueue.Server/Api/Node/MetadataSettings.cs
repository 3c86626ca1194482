using System.Globalization;
using GoQueue.Metadata;
using GoQueue.Metadata.Settings;
using GoQueue.Server.Configuration;

namespace GoQueue.Server.Api.Node;

/// <summary>Lists the node settings stored in the metadata, including the reassignment rate, which has its own field.</summary>
internal static class MetadataSettings
{
    public static IEnumerable<StoredSetting> Of(MetadataImage image) =>
        image.ReassignmentBytesPerSecond == 0
            ? image.Settings
            : image.Settings.Prepend(
                new StoredSetting(
                    null,
                    OptionCatalog.ReassignmentRate.Key,
                    image.ReassignmentBytesPerSecond.ToString(CultureInfo.InvariantCulture)
                )
            );
}
