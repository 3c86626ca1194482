using GoQueue.Broker.PartitionLoops;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Replication;
using GoQueue.Replication.Wire;
using GoQueue.Storage;

namespace GoQueue.Broker.Replication.Serving;

/// <content>Builds fetch responses from pending errors and divergences, partition data, and watermark and log start updates.</content>
internal sealed partial class FollowerSession
{
    private async ValueTask<PeerReply> BuildAsync(ReplicaFetchRequest request)
    {
        List<PartitionFetched> entries = [];
        lock (gate)
        {
            entries.AddRange(pendingEntries);
            pendingEntries.Clear();
        }

        List<BufferSlice> body = [];
        int left = request.MaxBytes;
        while (left > 0 && NextReady(out FetchPosition position) is { } partition)
        {
            left -= await ReadAsync(partition, position, left, request.TakesOffers, entries, body);
        }

        AddMarkUpdates(entries);
        SharedBuffer head = ReplicaFetchCodec.Encode(new ReplicaFetchResponse(ErrorCode.None, Id, request.Sequence, entries));
        return new PeerReply(head, body);
    }

    /// <param name="position">A copy of the fetch position, which a new request may replace at any time.</param>
    private SessionPartition? NextReady(out FetchPosition position)
    {
        lock (gate)
        {
            while (ready.TryDequeue(out SessionPartition? partition))
            {
                partition.IsReady = false;
                if (partition.IsArmed)
                {
                    partition.IsArmed = false; // this response serves the position
                    position = partition.Position;
                    return partition;
                }
            }

            position = default;
            return null;
        }
    }

    /// <summary>
    /// Adds the partition's data or a segment offer, or re-arms the partition if there is neither. Returns the byte count.
    /// </summary>
    private async ValueTask<int> ReadAsync(
        SessionPartition partition,
        FetchPosition position,
        int maxBytes,
        bool takesOffers,
        List<PartitionFetched> entries,
        List<BufferSlice> body
    )
    {
        if (MustHold(partition))
        {
            return 0;
        }

        if (
            takesOffers
            && !position.IsStuck
            && partition.Loop.OffersSegmentAt(position.FetchOffset)
            && partition.Loop.Status.LeadingEpoch == position.LeaderEpoch
        )
        {
            entries.Add(
                new PartitionFetched(partition.Loop.Partition, ResponseFor(position, partition.Loop.Marks) with { OffersSegment = true }, 0)
            );
            return 0;
        }

        bool isBounded = partition.Loop.Status.View.IsBeingAdded(follower);
        int most = Math.Min(maxBytes, isBounded ? throttle.PartBytes(options.FetchMaxPartitionBytes) : options.FetchMaxPartitionBytes);
        if (position.IsStuck)
        {
            most = Math.Min(most, StuckBytes);
        }

        LogRead read = await partition.Loop.Reader.ReadForFollowerAsync(position.FetchOffset, most);
        LeaderMarks marks = partition.Loop.Marks;
        // discard the read if the leader epoch changed
        ErrorCode error =
            partition.Loop.Status.LeadingEpoch != position.LeaderEpoch ? ErrorCode.NotLeader : read.Error?.Code ?? ErrorCode.None;
        if (error != ErrorCode.None)
        {
            Release(read.Slices);
            entries.Add(
                new PartitionFetched(
                    partition.Loop.Partition,
                    ResponseFor(position, marks) with
                    {
                        Error = error,
                        HighWatermark = Offset.Zero,
                    },
                    0
                )
            );
            return 0;
        }

        int bytes = 0;
        for (int index = 0; index < read.Slices.Count; index++)
        {
            bytes += read.Slices[index].Length;
            body.Add(read.Slices[index]);
        }

        if (isBounded)
        {
            throttle.ChargeOut(bytes);
        }

        lock (gate)
        {
            if (bytes == 0)
            {
                partition.IsArmed = true;
                return 0;
            }

            partition.Sent = marks;
        }

        // After the read, because the offset rises before records are dropped.
        Offset replayStart = partition.Loop.Maintenance.ReplayStart;
        PartitionFetchResponse response = ResponseFor(position, marks) with
        {
            ReplayStart = replayStart > position.FetchOffset ? replayStart : Offset.Zero,
        };
        entries.Add(new PartitionFetched(partition.Loop.Partition, response, bytes));
        return bytes;
    }

    /// <summary>Piggybacks high watermark and log start updates on the response.</summary>
    private void AddMarkUpdates(List<PartitionFetched> entries)
    {
        lock (gate)
        {
            foreach (SessionPartition partition in markUpdates)
            {
                partition.HasMarkUpdate = false;
                LeaderMarks marks = partition.Loop.Marks;
                bool isTold = !marks.IsAheadOf(partition.Sent) || partition.Loop.Status.LeadingEpoch != partition.Position.LeaderEpoch;
                if (partition.IsArmed && !isTold)
                {
                    partition.Sent = marks;
                    entries.Add(new PartitionFetched(partition.Loop.Partition, ResponseFor(partition.Position, marks), 0));
                }
            }

            markUpdates.Clear();
            isTimed = false; // the next update gets the whole delay, so that steady data needs no extra responses
        }
    }

    private static void Release(IReadOnlyList<BufferSlice> slices)
    {
        foreach (BufferSlice slice in slices)
        {
            slice.Buffer.Release();
        }
    }
}
