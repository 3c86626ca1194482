using GoQueue.Core;
using GoQueue.Metadata.Cluster;

namespace GoQueue.Server.Configuration;

/// <summary>Options for nodes that share one configuration and have no shell, such as the pods of a StatefulSet.</summary>
internal static class PodCatalog
{
    public static readonly Option<string> RackFile = OptionKinds.Text(
        "rack-file",
        ClusterTexts.None,
        "none, or the path of a file",
        static text => text.Length < 4096,
        "A file that contains the node's rack. The node reads it at startup if rack is not set."
    );

    public static readonly Option<string> MaintenanceMode = OptionKinds.Text(
        "maintenance-mode",
        ClusterTexts.None,
        "none, all, or node IDs separated by commas",
        static text => NodesIn(text).All(static node => ClusterName.Validate(node, "node") is null),
        "The nodes that start without opening their data directory, so that an operator can repair it from inside the container. "
            + "Such a node passes /health, fails /ready, and counts as stopped for the cluster."
    );

    public static bool IsInMaintenance(EffectiveConfiguration values, NodeId node) =>
        NodesIn(values.Get(MaintenanceMode)).Any(listed => listed == "all" || listed == node.Value);

    /// <summary>Returns null if the file is not needed, or if it is unreadable; the reason is then added to the problems.</summary>
    public static GivenValue? ReadRack(EffectiveConfiguration values, List<string> problems)
    {
        if (ClusterTexts.TextOrNone(values.Get(RackFile)) is not { } path || !ClusterTexts.IsNone(values.Get(OptionCatalog.Rack)))
        {
            return null;
        }

        try
        {
            return new GivenValue(OptionCatalog.Rack.Key, File.ReadAllText(path).Trim(), values.SourceOf(RackFile));
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            problems.Add($"{RackFile.Key} ({values.SourceOf(RackFile)}): {failure.Message}");
            return null;
        }
    }

    private static string[] NodesIn(string text) => ClusterTexts.TextOrNone(text)?.Split(',', StringSplitOptions.TrimEntries) ?? [];
}
