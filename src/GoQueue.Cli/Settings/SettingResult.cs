using System.Text.Json.Nodes;
using GoQueue.Cli.Cluster;
using GoQueue.Cli.Output;
using GoQueue.Client;
using GoQueue.Contracts.V1;

namespace GoQueue.Cli.Settings;

/// <summary>Formats node settings as a document and as tables that group nodes with equal values.</summary>
internal static class SettingResult
{
    /// <param name="keys">The requested keys. A single key is shown in detail.</param>
    /// <param name="isChangedOnly">Whether to omit settings that are at their default on every node.</param>
    public static CommandResult Of(
        IReadOnlyList<NodeAnswer<ListSettingsResponse>> responses,
        IReadOnlyCollection<string> keys,
        bool isChangedOnly
    )
    {
        ListSettingsResponse[] nodes = [.. responses.Select(static response => response.Answer).OfType<ListSettingsResponse>()];
        if (isChangedOnly)
        {
            // Show a setting for all nodes if any node overrides it, so that differences are visible.
            HashSet<string> given =
            [
                .. nodes
                    .SelectMany(static node => node.Settings)
                    .Where(static setting => setting.Source != SettingSource.Default || setting.HasProblem)
                    .Select(static setting => setting.Key),
            ];
            nodes = [.. nodes.Select(node => Only(node, given))];
        }

        JsonArray document = [.. nodes.Select(ClusterResult.Document)];
        return keys.Count == 1 ? new CommandResult(document, Details(nodes)) : new CommandResult(document, Table(nodes));
    }

    public static CommandResult Of(AlterSettingsResponse response) => new(ClusterResult.Document(response), []);

    public static CommandResult Value(string value) => new(JsonValue.Create(value), ResultTable.Line(value));

    public static string Word(SettingSource source) => source == SettingSource.Unspecified ? "unset" : source.ToString().ToLowerInvariant();

    private static ListSettingsResponse Only(ListSettingsResponse node, HashSet<string> keys)
    {
        ListSettingsResponse some = new() { Node = node.Node };
        some.Settings.AddRange(node.Settings.Where(setting => keys.Contains(setting.Key)));
        return some;
    }

    private static ResultTable Table(ListSettingsResponse[] nodes)
    {
        ResultTable table = new("KEY", "VALUE", "SOURCE", "UPDATE", "NODES");
        foreach (
            IGrouping<string, (string Node, Setting Setting)> same in nodes
                .SelectMany(static node => node.Settings.Select(setting => (node.Node, setting)))
                .GroupBy(static each => each.setting.Key, StringComparer.Ordinal)
        )
        {
            var values = same.GroupBy(static each => (each.Setting.Value, each.Setting.Source, each.Setting.HasProblem)).ToList();
            foreach (var value in values)
            {
                Setting setting = value.First().Setting;
                table.Add(
                    setting.Key,
                    setting.Value,
                    Word(setting.Source) + (setting.HasProblem ? " (not applied; describe this key for details)" : string.Empty),
                    setting.ChangesWhileRunning ? "dynamic" : "restart",
                    values.Count == 1 && value.Count() == nodes.Length ? "all" : string.Join(',', value.Select(static each => each.Node))
                );
            }
        }

        return table;
    }

    private static ResultTable[] Details(ListSettingsResponse[] nodes)
    {
        if (nodes.SelectMany(static node => node.Settings).FirstOrDefault() is not { } any)
        {
            return [new ResultTable("NODE", "SOURCE", "VALUE", "LOCATION", string.Empty)];
        }

        ResultTable facts = new ResultTable("PROPERTY", "VALUE")
            .Add("key", any.Key)
            .Add("description", any.Summary)
            .Add("allowed", any.Allowed)
            .Add(
                "update",
                any.ChangesWhileRunning
                    ? any.OfCluster
                        ? "dynamic, cluster-wide"
                        : "dynamic"
                    : "requires a restart"
            );
        ResultTable given = new("NODE", "SOURCE", "VALUE", "LOCATION", string.Empty);
        foreach (ListSettingsResponse node in nodes)
        {
            foreach (Setting setting in node.Settings)
            {
                for (int i = setting.Given.Count - 1; i >= 0; i--)
                {
                    GivenSetting each = setting.Given[i];
                    given.Add(
                        node.Node,
                        Word(each.Source),
                        each.Value,
                        each.Place.Length > 0 ? each.Place : "-",
                        i == setting.Given.Count - 1 ? "effective" : "overridden"
                    );
                }

                if (setting.HasProblem)
                {
                    given.Add(node.Node, "-", "-", "-", $"not applied: {setting.Problem}");
                }
            }
        }

        return [facts, given];
    }
}
