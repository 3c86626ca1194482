using GoQueue.Client.Topics;
using GoQueue.Client.Wire;
using GoQueue.Core;

namespace GoQueue.Client.Producing;

internal sealed partial class PublishLoop
{
    private void TakeResponses(long now)
    {
        foreach (PublishLink link in links.Values)
        {
            TakeResponses(link, now);
        }
    }

    private void TakeResponses(PublishLink link, long now)
    {
        while (link.Call is { } call && call.TryTakeResponse(out PublishResponseFrame response))
        {
            link.ConnectFailures = 0;
            if (!link.Outstanding.Remove(response.Correlation, out ProducerBatch? batch))
            {
                call.Break(
                    new GoQueueException(
                        ErrorCode.Internal,
                        $"the server responded to correlation id {response.Correlation}, which is not in flight"
                    )
                );
            }
            else if (batch is not null)
            {
                HandleResponse(batch, response, now);
            }
        }
    }

    private void HandleResponse(ProducerBatch batch, in PublishResponseFrame response, long now)
    {
        PartitionQueue partition = batch.Partition;
        InFlightWindow window = partition.Window;
        int refusedSequence = batch.Sequence;
        switch (window.HandleResponse(batch, response.Error.Code))
        {
            case BatchDisposition.Delivered:
                partition.LastDeliveryAt = now;
                partition.LastProblem = default;
                long baseOffset =
                    response.Error.Code == ErrorCode.None && context.Options.Acks != ProducerAcks.None ? response.BaseOffset : -1;
                batch.Duplicates = response.Duplicates;
                Settle(batch, null, baseOffset, response.TimestampMillis, response.Replicas, response.Flushed);
                break;
            case BatchDisposition.Failed
                when response.Error.Code == ErrorCode.PreconditionFailed && (context.Transaction is null || !window.HasGap):
                Interlocked.Decrement(ref unsettled);
                partition.Route.Reroute(batch); // its keys have moved to other partitions
                settledSomething = true;
                break;
            case BatchDisposition.Failed:
                Fail(batch, RejectionOf(partition, batch, response.Error, refusedSequence));
                break;
            case BatchDisposition.Kept:
                partition.LastProblem = response.Error;
                Retried(partition, response, now);
                break;
        }

        if (context.Transaction is not null && window.HasGap)
        {
            brokenBy ??= new GoQueueException(
                ErrorCode.OutOfOrderSequence,
                $"a batch of the transaction is missing in partition {partition.Index} of topic '{partition.Topic}'"
            );
        }

        if (window.IsRecovering)
        {
            StartRecovery(partition);
        }
        else
        {
            Schedule(partition);
        }
    }

    private GoQueueException RejectionOf(PartitionQueue partition, ProducerBatch batch, Error error, int sequence)
    {
        string what = $"{batch.Count} messages to partition {partition.Index} of topic '{partition.Topic}' were rejected: {error.Detail}";
        if (error.Code == ErrorCode.DuplicateSequence)
        {
            return new GoQueueException(
                ErrorCode.OutcomeUnknown,
                $"{what}. Later messages have since been stored, so it is unknown whether these were stored"
            );
        }

        return error.Code == ErrorCode.OutOfOrderSequence
            ? new GoQueueException(
                error.Code,
                $"{what}. They start at sequence {sequence} and all earlier messages were acknowledged, so the broker has lost acknowledged messages of this partition; these were not stored"
            )
            : new GoQueueException(error.Code, batch.MayBeStored ? $"{what}. An earlier attempt may have been stored" : what);
    }

    private void Retried(PartitionQueue partition, in PublishResponseFrame response, long now)
    {
        ErrorCode code = response.Error.Code;
        if (
            code == ErrorCode.NotLeader
            && response.Leader is { } leader
            && context.Catalog.ApplyLeaderHint(partition.Topic, partition.Index, leader)
        )
        {
            partition.RetryAt = now; // retry immediately at the new leader
            return;
        }

        // An out-of-order error only follows from an earlier rejected batch, so it does not restart the backoff.
        if (code != ErrorCode.OutOfOrderSequence)
        {
            context.Nodes.Log.Retrying("Publishing to topic", partition.Topic, code, response.Error.Detail);
            partition.RetryAt = now + Backoff.After(partition.Window.Failures, context.Client).Ticks;
        }

        if (code is ErrorCode.UnknownTopic or ErrorCode.UnknownPartition && !partition.IsRefreshing)
        {
            // Block retries until the refresh shows whether the partition still exists.
            partition.IsRefreshing = true;
            _ = RefreshAsync(partition);
        }
        else if (code is ErrorCode.NotLeader or ErrorCode.ShuttingDown or ErrorCode.FencedLeaderEpoch or ErrorCode.DiskFull)
        {
            RefreshLeader(partition);
        }
    }

    /// <summary>
    /// Starts a metadata refresh unless one is in flight. The result arrives as a layout change, and sending continues meanwhile.
    /// </summary>
    private void RefreshLeader(PartitionQueue partition)
    {
        if (!partition.IsRefreshing && !partition.IsFindingLeader)
        {
            partition.IsFindingLeader = true;
            _ = RefreshAsync(partition);
        }
    }

    /// <summary>Refreshes the metadata and posts the result to the loop. Never throws.</summary>
    private async Task RefreshAsync(PartitionQueue partition)
    {
        GoQueueException? gone = null;
        try
        {
            TopicLayout layout = await partition.Route.RefreshAsync().ConfigureAwait(false);
            if (!layout.Has(partition.Index))
            {
                gone = new GoQueueException(
                    ErrorCode.UnknownPartition,
                    $"topic '{partition.Topic}' no longer has a partition {partition.Index}"
                );
            }
        }
        catch (GoQueueException rejection) when (rejection.Code is ErrorCode.UnknownTopic or ErrorCode.PermissionDenied)
        {
            gone = rejection;
        }
        catch (Exception)
        {
            // The refresh failed. The batches are retried after their backoff, which surfaces any remaining error.
        }

        Post(() =>
        {
            partition.IsRefreshing = false;
            partition.IsFindingLeader = false;
            if (gone is not null)
            {
                FailPartition(partition, gone, reopens: true); // the topic may be re-created
            }
        });
    }

    private void StartRecovery(PartitionQueue partition)
    {
        if (!recovering.Contains(partition))
        {
            recovering.Add(partition);
        }
    }
}
