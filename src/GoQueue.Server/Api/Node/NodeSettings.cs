using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Settings;
using GoQueue.Server.Configuration;
using GoQueue.Server.Observability;

namespace GoQueue.Server.Api.Node;

/// <summary>
/// Maintains this node's effective settings. In ascending precedence: startup configuration, cluster-wide settings, per-node settings.
/// Changes update the live options; code that caches a value must subscribe with <c>OnChange</c>. Thread-safe.
/// </summary>
internal sealed class NodeSettings
{
    private readonly ServerOptions options;
    private readonly ILogger log;
    private readonly Lock gate = new();
    private readonly List<Action> subscribers = [];
    private MetadataImage? seen;
    private EffectiveSettings now;

    public NodeSettings(ServerOptions options, ILoggerFactory logging)
    {
        this.options = options;
        log = logging.CreateLogger("GoQueue.Server.Settings.NodeSettings");
        now = new EffectiveSettings(options.Given, new Dictionary<string, string>(StringComparer.Ordinal));
    }

    public NodeId Node => options.NodeId;

    public EffectiveSettings Effective => Volatile.Read(ref now);

    /// <summary>Computes the effective settings that the given stored settings would produce on this node.</summary>
    public EffectiveSettings With(IEnumerable<StoredSetting> stored) => EffectiveSettings.Of(options.Given, stored, options.NodeId);

    /// <summary>Calls <paramref name="follower"/> after each change. The callback must be fast and must not throw.</summary>
    public void OnChange(Action follower)
    {
        lock (gate)
        {
            subscribers.Add(follower);
        }
    }

    /// <summary>Applies the settings in a metadata image. Ignores images older than the last one applied.</summary>
    public void Apply(MetadataImage image)
    {
        lock (gate)
        {
            if (image.Version <= seen?.Version)
            {
                return;
            }

            bool isSame = image.Settings == seen?.Settings && image.ReassignmentBytesPerSecond == seen.ReassignmentBytesPerSecond;
            seen = image; // also without a change, so that a late caller cannot apply an image in between
            if (isSame)
            {
                return;
            }

            EffectiveSettings before = now;
            EffectiveSettings after = With(MetadataSettings.Of(image));
            Option[] changed =
            [
                .. OptionCatalog.All.Where(option =>
                    option.ChangesWhileRunning && before.Values.TextOf(option) != after.Values.TextOf(option)
                ),
            ];
            foreach (Option option in changed)
            {
                option.Put(options, after.Values.TextOf(option));
                Log.SettingChanged(log, option.Key, after.Values.TextOf(option), after.Values.SourceOf(option));
            }

            foreach (string problem in after.Problems.Values.Except(before.Problems.Values, StringComparer.Ordinal))
            {
                Log.SettingNotTaken(log, problem);
            }

            Volatile.Write(ref now, after);
            if (changed.Length > 0)
            {
                subscribers.ForEach(static follower => follower());
            }
        }
    }

    /// <summary>Applies metadata changes until cancelled.</summary>
    public async Task FollowAsync(IMetadataLog metadata, CancellationToken cancellationToken)
    {
        try
        {
            for (MetadataImage image = metadata.Image; ; image = await metadata.WaitForChangeAsync(image.Version, cancellationToken))
            {
                Apply(image);
            }
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // Shutdown was requested.
        }
    }
}
