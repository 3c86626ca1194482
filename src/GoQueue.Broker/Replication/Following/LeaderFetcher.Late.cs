using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Replication.Wire;

namespace GoQueue.Broker.Replication.Following;

/// <content>
/// Detects responses lost on a live link. A session never resends data, so a lost response stalls its partitions, their acknowledgements
/// and their transactions until the timeout. That timeout must be long enough for large responses on slow networks. When a response is
/// late, the fetcher therefore sends a small probe. Responses arrive in order, so if the probe's arrives first, the other was lost and the
/// session restarts.
/// </content>
internal sealed partial class LeaderFetcher
{
    /// <summary>The probe's session id. The leader rejects it immediately without affecting the real session.</summary>
    private const long NoSession = long.MaxValue;

    /// <summary>How long after its long-poll time a response counts as late. Also the probe's timeout, after which it is resent.</summary>
    private static readonly TimeSpan Lateness = TimeSpan.FromMilliseconds(500);

    private bool isProbing;

    private void ProbeIfLate()
    {
        Exchange late;
        lock (gate)
        {
            if (isProbing || isStopped || inFlight.Count == 0 || Now - inFlight[0].SentAt < options.FetchMaxWait + Lateness)
            {
                return;
            }

            isProbing = true;
            late = inFlight[0];
        }

        Remember(ProbeAsync(late));
    }

    /// <summary>Sends a probe and ends the session if the late response was lost. Never throws.</summary>
    private async Task ProbeAsync(Exchange late)
    {
        bool isLost = false;
        try
        {
            SharedBuffer query = ReplicaFetchCodec.Encode(
                new ReplicaFetchRequest(NoSession, 0, environment.Registration.Value, 0, MaxBytes: 1, [], [])
            );
            Result<SharedBuffer> response = await peers.CallAsync(
                leader,
                PeerMessageKind.ReplicaFetch,
                PeerChannel.Bulk,
                query,
                Lateness,
                stopped
            );
            isLost = response.IsOk;
            if (isLost)
            {
                response.Value.Release();
            }
        }
        catch (OperationCanceledException) when (stopped.IsCancellationRequested)
        {
            // Shutting down.
        }

        lock (gate)
        {
            isProbing = false;
            isLost &= inFlight.Contains(late);
        }

        if (isLost)
        {
            Log.FetchFailed(environment.Logger, leader, new Error(ErrorCode.Timeout, "a response was lost"));
            Ended(isFine: false, late);
        }
    }
}
