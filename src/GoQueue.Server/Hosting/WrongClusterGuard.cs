using System.Text;
using GoQueue.Consensus;
using GoQueue.Metadata.Recovery;
using GoQueue.Server.Peers;
using GoQueue.Server.Runtime;
using GoQueue.Storage.Directories;

namespace GoQueue.Server.Hosting;

/// <summary>
/// Stops a node that has formed a cluster alone at the address of another cluster's member. A marker file keeps it stopped, because it
/// would accept writes after each restart until the next call.
/// </summary>
internal static class WrongClusterGuard
{
    public const string MarkerName = "formation.conflict";

    private const int MaxMarkerBytes = 1024;

    /// <exception cref="StartupException">The directory has the marker.</exception>
    public static void CheckStart(ILogDirectory data)
    {
        if (!data.Exists(MarkerName))
        {
            return;
        }

        using ILogFile file = data.Open(MarkerName, writable: false);
        byte[] bytes = new byte[MaxMarkerBytes];
        string caller = Encoding.UTF8.GetString(bytes, 0, file.Read(0, bytes));
        throw new StartupException(
            ExitCodes.DataDirectoryRefused,
            $"this node has formed a cluster of its own, but it has the id and address of a member of another cluster (called by {caller}). "
                + $"Its data is unchanged. To rejoin that cluster, run `goqueue data set-aside {data.Path}` and start the node with "
                + "--peers or --seed-dns. To keep this node's cluster or to read its messages, stop the callers or change peer-port, "
                + $"and delete {data.Path}/{MarkerName}."
        );
    }

    /// <summary>Runs until the first call of another cluster, or until cancelled.</summary>
    public static async Task WatchAsync(
        IdentityConflicts conflicts,
        RaftMetadataLog metadata,
        ILogDirectory data,
        NodeState state,
        CancellationToken stopping
    )
    {
        await ((Task)conflicts.Claimed.WaitAsync(stopping)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        // `cluster recover` skips metadata versions. Its survivor is meant to replace the cluster whose other members may still call.
        if (!stopping.IsCancellationRequested && metadata.Status.Members.Count <= 1 && metadata.Image.Version < SurvivorMetadata.VersionGap)
        {
            try
            {
                using ILogFile file = data.Create(MarkerName);
                file.Write(0, Encoding.UTF8.GetBytes(await conflicts.Claimed));
                file.Flush();
                data.Sync();
            }
            finally
            {
                state.RequestRestart();
            }
        }
    }
}
