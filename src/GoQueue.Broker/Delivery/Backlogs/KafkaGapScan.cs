using GoQueue.Broker.Delivery.Visibility;
using GoQueue.Broker.Operations;
using GoQueue.Broker.PartitionLoops;
using GoQueue.Core;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Tenants;

namespace GoQueue.Broker.Delivery.Backlogs;

/// <summary>
/// Finds the next message of a Kafka group, so that retention does not wait for the redriven, aborted and compacted messages before it.
/// </summary>
/// <param name="position">The position of the group.</param>
/// <param name="first">The first offset that may hold a message for the group.</param>
internal sealed class KafkaGapScan(PartitionLoop loop, GroupImage group, Offset position, Offset first)
{
    private const int MaxReads = 64;
    private const int ReadBytes = 1 << 20;

    private readonly LeaderEpoch epoch = loop.LeadingEpoch;
    private readonly Offset start = Offset.Max(position, loop.LogStart);

    public async Task RunAsync()
    {
        // A native member can still receive the group's own redrives, unless a Kafka member is about to commit past them.
        bool hasOnlyKafkaMembers = group.Members.Count > 0 && group.Members.All(static member => member.Profile is not null);
        string? recipient = hasOnlyKafkaMembers ? null : TenantName.Unqualified(group.Name);
        List<OffsetRange> messages = [];
        Offset next = first;
        for (int reads = 0; reads < MaxReads && messages.Count == 0 && next < loop.StableEnd; reads++)
        {
            FetchRequest request = new(loop.Partition, next, reads == 0 ? 1 : ReadBytes, TimeSpan.Zero) { StoreTimeout = PollBudget.Store };
            using FetchResult read = TargetedBatches.Hide(await loop.FetchAsync(request, CancellationToken.None), recipient);
            if (!read.IsOk || read.NextOffset <= next)
            {
                break;
            }

            MessageOffsets.AddTo(messages, read.Slices, next, read.NextOffset, []);
            next = messages.Count > 0 ? messages[0].First : read.NextOffset;
        }

        if (next > first)
        {
            await loop.InspectAsync(_ =>
            {
                loop.Retention.Readers.RecordGap(group.Id, epoch, position, new OffsetRange(start, next));
                return true;
            });
        }
    }
}
