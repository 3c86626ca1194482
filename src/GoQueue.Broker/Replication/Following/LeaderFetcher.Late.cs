using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Replication.Wire;

namespace GoQueue.Broker.Replication.Following;

/// <content>
/// Answers that do not come although the link stands. What one carried is not sent again within its session, so its partitions would stand still until it times out, and acknowledgements and the
/// ends of transactions with them. The time-out cannot be short: megabytes take long on a slow network. So the leader is asked for something small behind a late answer. Answers keep their order on
/// the way: when the small one comes first, the other is lost, and the session begins anew.
/// </content>
internal sealed partial class LeaderFetcher
{
    /// <summary>The leader refuses it at once, and its session with this follower goes on.</summary>
    private const long NoSession = long.MaxValue;

    /// <summary>An answer is late so long after its wait. The question behind it waits as long, and is asked again.</summary>
    private static readonly TimeSpan Lateness = TimeSpan.FromMilliseconds(500);

    private bool isAskingAfter;

    private void AskAfterLate()
    {
        Exchange late;
        lock (gate)
        {
            if (isAskingAfter || isStopped || underWay.Count == 0 || Now - underWay[0].SentAt < options.FetchMaxWait + Lateness)
            {
                return;
            }

            isAskingAfter = true;
            late = underWay[0];
        }

        Remember(AskAfterAsync(late));
    }

    /// <summary>Never fails.</summary>
    private async Task AskAfterAsync(Exchange late)
    {
        bool isLost = false;
        try
        {
            SharedBuffer question = ReplicaFetchCodec.Encode(new ReplicaFetchRequest(NoSession, 0, environment.Registration.Value, 0, MaxBytes: 1, [], []));
            Result<SharedBuffer> answer = await peers.CallAsync(leader, PeerMessageKind.ReplicaFetch, PeerChannel.Bulk, question, Lateness, stopped);
            isLost = answer.IsOk;
            if (isLost)
            {
                answer.Value.Release();
            }
        }
        catch (OperationCanceledException) when (stopped.IsCancellationRequested)
        {
            // the end is asked for
        }

        lock (gate)
        {
            isAskingAfter = false;
            isLost &= underWay.Contains(late);
        }

        if (isLost)
        {
            Log.FetchFailed(environment.Logger, leader, new Error(ErrorCode.Timeout, "a response was lost"));
            Ended(isFine: false, late);
        }
    }
}
