using GoQueue.Broker.Controller;
using GoQueue.Core;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Settings;
using GoQueue.Server.Api.Plans;
using GoQueue.Server.Configuration;
using GoQueue.Server.Runtime;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Node;

/// <summary>Lists this node's effective settings and changes cluster-wide or per-node settings, for REST and gRPC.</summary>
internal sealed class SettingsAdmin(BrokerPorts broker, PlanRunner plans, NodeSettings settings)
{
    /// <summary>Codes: InvalidArgument for a key that is unknown.</summary>
    public Result<V1.ListSettingsResponse> List(V1.ListSettingsRequest request)
    {
        EffectiveSettings now = ApplyMetadata();
        foreach (string key in request.Keys)
        {
            if (OptionCatalog.Find(key) is null && !now.Problems.ContainsKey(key))
            {
                return new Error(ErrorCode.InvalidArgument, EffectiveSettings.ProblemOf(key, null)!);
            }
        }

        V1.ListSettingsResponse response = new() { Node = settings.Node.Value };
        response.Settings.AddRange(SettingMapping.ToWire(now, request.Keys));
        return response;
    }

    /// <summary>Codes: InvalidArgument, UnknownNode, PreconditionFailed, and those of the metadata log.</summary>
    public async ValueTask<Result<V1.AlterSettingsResponse>> AlterAsync(
        V1.AlterSettingsRequest request,
        CancellationToken cancellationToken
    )
    {
        NodeId? node = request.HasNode ? new NodeId(request.Node) : null;
        List<SettingChange> changes =
        [
            .. request.Set.Select(static each => ChangeOf(each.Key, each.Value)),
            .. request.Unset.Select(static key => new SettingChange(key, null)),
        ];
        Result<V1.Plan?> ran =
            broker.IfOpen is not null && Validate(node, changes) is { } wrong
                ? wrong
                : await plans.RunAsync(request, acts => DecideAsync(acts.Cluster, node, changes, cancellationToken), cancellationToken);
        if (!ran.TryGet(out V1.Plan? plan, out Error error))
        {
            return error;
        }

        V1.AlterSettingsResponse response = new() { Node = settings.Node.Value, Plan = plan };
        if (plan is null)
        {
            response.Settings.AddRange(SettingMapping.ToWire(ApplyMetadata(), [.. changes.Select(static change => change.Key)]));
        }

        return response;
    }

    private static SettingChange ChangeOf(string key, string value) =>
        new(key, OptionCatalog.Find(key) is { } option && option.Accepts(value) ? option.Normalize(value) : value);

    private static async ValueTask<Error?> DecideAsync(
        IClusterRequests cluster,
        NodeId? node,
        List<SettingChange> changes,
        CancellationToken cancellationToken
    )
    {
        // The reassignment rate has its own metadata field.
        int rate = changes.FindIndex(static change => change.Key == OptionCatalog.ReassignmentRate.Key);
        if (rate >= 0)
        {
            long bytesPerSecond = changes[rate].Value is { } text ? OptionCatalog.ReassignmentRate.Parse(text) : 0;
            if (await cluster.SetReassignmentRateAsync(bytesPerSecond, cancellationToken) is { } error)
            {
                return error;
            }
        }

        SettingChange[] others = [.. changes.Where((_, i) => i != rate)];
        return others.Length == 0 ? null : await cluster.AlterSettingsAsync(node, others, cancellationToken);
    }

    /// <summary>Returns the effective settings. The background task may not have applied a change that this node has confirmed.</summary>
    private EffectiveSettings ApplyMetadata()
    {
        if (broker.IsOpen)
        {
            settings.Apply(broker.Image);
        }

        return settings.Effective;
    }

    private Error? Validate(NodeId? node, List<SettingChange> changes)
    {
        EffectiveSettings now = ApplyMetadata();
        List<string> errors = [];
        foreach (SettingChange change in changes)
        {
            // Allow unsetting an unknown key that a newer version stored.
            bool isStray = change.Value is null && now.Problems.ContainsKey(change.Key);
            if (!isStray && EffectiveSettings.ProblemOf(change.Key, change.Value) is { } problem)
            {
                errors.Add(problem);
            }
            else if (node is not null && OptionCatalog.Find(change.Key) is { IsOfCluster: true })
            {
                errors.Add($"{change.Key} is a cluster-wide setting: set it without specifying a node");
            }
        }

        if (
            changes.CountBy(static change => change.Key, StringComparer.Ordinal).FirstOrDefault(static count => count.Value > 1).Key is
            { } twice
        )
        {
            errors.Add($"{twice} is specified twice");
        }

        if (changes.Count == 0)
        {
            errors.Add("the request contains no setting to set or unset");
        }

        if (errors.Count == 0 && (node is null || node == settings.Node))
        {
            errors.AddRange(Conflicts(node, changes));
        }

        return errors.Count == 0 ? null : new Error(ErrorCode.InvalidArgument, string.Join("; ", errors));
    }

    /// <summary>
    /// Returns the conflicts between the changes and this node's other settings. Other nodes' configurations are not known here.
    /// </summary>
    private IEnumerable<string> Conflicts(NodeId? node, List<SettingChange> changes)
    {
        Dictionary<(NodeId?, string), StoredSetting> kept = MetadataSettings
            .Of(broker.Image)
            .ToDictionary(static setting => (setting.Node, setting.Key));
        foreach (SettingChange change in changes)
        {
            kept.Remove((node, change.Key));
            if (change.Value is not null)
            {
                kept.Add((node, change.Key), new StoredSetting(node, change.Key, change.Value));
            }
        }

        return settings
            .With(kept.Values)
            .Problems.Where(problem => settings.Effective.Problems.GetValueOrDefault(problem.Key) != problem.Value)
            .Select(static problem => problem.Value);
    }
}
