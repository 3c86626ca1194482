using GoQueue.Broker.PartitionLoops;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Core.Scheduling;
using GoQueue.Replication;
using GoQueue.Replication.Wire;

namespace GoQueue.Broker.Replication.Following;

/// <content>Sends fetch requests and handles their responses.</content>
internal sealed partial class LeaderFetcher
{
    /// <summary>Sends one request and handles its response. Never throws.</summary>
    private async Task ExchangeAsync(ReplicaFetchRequest request, Exchange exchange)
    {
        bool isFine = false;
        bool isSmall = false;
        int fed = 0;
        try
        {
            SharedBuffer payload = ReplicaFetchCodec.Encode(request);
            TimeSpan timeout = TimeSpan.FromMilliseconds(request.MaxWaitMillis) + options.FetchTimeout;
            Result<SharedBuffer> reply = await peers.CallAsync(
                leader,
                PeerMessageKind.ReplicaFetch,
                PeerChannel.Bulk,
                payload,
                timeout,
                stopped
            );
            if (reply.TryGet(out SharedBuffer? response, out Error error))
            {
                isFine = Take(response, exchange, out fed);
                isSmall = response.Length <= SmallResponseBytes;
                response.Release();
            }
            else
            {
                Log.FetchFailed(environment.Logger, leader, error);
            }
        }
        catch (OperationCanceledException) when (stopped.IsCancellationRequested)
        {
            // Shutting down.
        }
        catch (Exception failure)
        {
            Log.FetcherFailed(environment.Logger, failure, leader);
        }

        Ended(isFine, exchange, fed, isSmall);
    }

    /// <param name="fed">The number of partitions that received data.</param>
    private void Ended(bool isFine, Exchange exchange, int fed = 0, bool isSmall = false)
    {
        lock (gate)
        {
            if (inFlight.Remove(exchange) && !isFine)
            {
                session = 0;
                // An in-flight response must not revive the session, or the data of the failed request would never be fetched again.
                inFlight.Clear();
                isPaused = true;
                foreach (FollowedPartition followed in partitions.Values)
                {
                    followed.Loop.Handover.FetchRejected();
                }

                if (!isStopped)
                {
                    pauseTimer.Change(options.RetryBackoff, Timeout.InfiniteTimeSpan);
                }
            }
            else if (fed >= partitions.Count && dirty.Count == 0 && forgotten.Count == 0)
            {
                return; // The leader sends nothing until it gets new positions. If none follow, the next tick sends a request.
            }
            else if (fed > 0 && isSmall && wasWriteQuick && dirty.Count == 0 && forgotten.Count == 0 && !isStopped)
            {
                RetryWithin(options.RetryBackoff); // in case the fsync hangs
                return; // The request that reports the fsync is the next long poll.
            }
        }

        Pump();
    }

    /// <summary>Processes a response. Returns false if the session has ended.</summary>
    private bool Take(SharedBuffer response, Exchange exchange, out int fed)
    {
        fed = 0;
        if (!ReplicaFetchCodec.DecodeResponse(response.Span, out int dataStart).TryGet(out ReplicaFetchResponse? read, out Error error))
        {
            Log.FetchFailed(environment.Logger, leader, error);
            return false;
        }

        if (read.Error != ErrorCode.None)
        {
            Log.FetchFailed(environment.Logger, leader, new Error(read.Error, "the leader ended the session"));
            return false;
        }

        lock (gate)
        {
            if (inFlight.Contains(exchange))
            {
                session = read.Session;
            }
        }

        int at = dataStart;
        foreach (PartitionFetched entry in read.Entries)
        {
            Deliver(response, entry, at);
            at += entry.DataBytes;
            fed += entry.DataBytes > 0 ? 1 : 0;
        }

        environment.Metrics.FetchedFromLeader(at - dataStart);
        return true;
    }

    private void Deliver(SharedBuffer response, in PartitionFetched entry, int at)
    {
        PartitionLoop? loop;
        lock (gate)
        {
            loop = partitions.TryGetValue(entry.Partition, out FollowedPartition? followed) ? followed.Loop : null;
            followed?.IsBlocked = entry.Response.Error == ErrorCode.CorruptLog && !followed.Loop.IsDamaged;
            followed?.FedAt = entry.DataBytes > 0 ? Now : followed.FedAt;
        }

        if (loop is null)
        {
            return; // no longer followed
        }

        if (entry.Response.Error != ErrorCode.None)
        {
            loop.Handover.FetchRejected();
        }

        if (entry.DataBytes > 0 && loop.Synchronized.IsBeingAdded)
        {
            throttle.ChargeIn(entry.DataBytes);
        }

        if (entry.DataBytes == 0)
        {
            loop.Deliver(entry.Response, null);
        }
        else if (FetchedRun.Check(response, at, entry.DataBytes, entry.Response).TryGet(out FetchedRun? run, out Error error))
        {
            loop.Deliver(entry.Response, run);
        }
        else
        {
            Log.CorruptFetch(environment.Logger, entry.Partition, leader, error);
            environment.Metrics.CorruptFetch();
            RetryLater(loop);
        }
    }
}
