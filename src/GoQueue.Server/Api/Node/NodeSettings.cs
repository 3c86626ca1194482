using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Settings;
using GoQueue.Server.Configuration;
using GoQueue.Server.Observability;

namespace GoQueue.Server.Api.Node;

/// <summary>
/// The settings in force on this node: what it was started with, below what the cluster keeps for all nodes, below what it keeps for this one. Changes are put into the
/// options, which are read at each use; who keeps a copy asks to be told. Any thread.
/// </summary>
internal sealed class NodeSettings
{
    private readonly ServerOptions options;
    private readonly ILogger log;
    private readonly Lock gate = new();
    private readonly List<Action> followers = [];
    private MetadataImage? seen;
    private SettingsInForce now;

    public NodeSettings(ServerOptions options, ILoggerFactory logging)
    {
        this.options = options;
        log = logging.CreateLogger("GoQueue.Server.Settings.NodeSettings");
        now = new SettingsInForce(options.Given, new Dictionary<string, string>(StringComparer.Ordinal));
    }

    public NodeId Node => options.NodeId;

    public SettingsInForce InForce => Volatile.Read(ref now);

    /// <summary>What would be in force here with these.</summary>
    public SettingsInForce With(IEnumerable<StoredSetting> stored) => SettingsInForce.Of(options.Given, stored, options.NodeId);

    /// <summary>Calls <paramref name="follower"/> after each change, which is quick and does not throw.</summary>
    public void OnChange(Action follower)
    {
        lock (gate)
        {
            followers.Add(follower);
        }
    }

    /// <summary>Puts into force what the cluster keeps; older images than the newest seen change nothing.</summary>
    public void Take(MetadataImage image)
    {
        lock (gate)
        {
            bool isSame = seen is not null && (image.Version <= seen.Version || (image.Settings == seen.Settings && image.ReassignmentBytesPerSecond == seen.ReassignmentBytesPerSecond));
            if (isSame)
            {
                return;
            }

            seen = image;
            SettingsInForce before = now;
            SettingsInForce after = With(KeptSettings.Of(image));
            Option[] changed = [.. OptionCatalog.All.Where(option => option.ChangesWhileRunning && before.Values.TextOf(option) != after.Values.TextOf(option))];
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
                followers.ForEach(static follower => follower());
            }
        }
    }

    /// <summary>Takes every change until it is cancelled.</summary>
    public async Task FollowAsync(IMetadataLog metadata, CancellationToken cancellationToken)
    {
        try
        {
            for (MetadataImage image = metadata.Image; ; image = await metadata.WaitForChangeAsync(image.Version, cancellationToken))
            {
                Take(image);
            }
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // the end is asked for
        }
    }
}
