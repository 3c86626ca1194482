using Google.Protobuf;
using Google.Protobuf.Collections;
using GoQueue.Client.Transport;
using GoQueue.Contracts.V1;
using GoQueue.Core;
using ErrorCode = GoQueue.Core.ErrorCode;

namespace GoQueue.Client.Groups;

/// <summary>Sends the settlement calls, which share one response format.</summary>
internal static class SettleRequest
{
    /// <param name="parts">The ranges, sorted by partition and offset. The results have the same order.</param>
    /// <exception cref="GoQueueException">The call was rejected, timed out or could not connect.</exception>
    public static async Task<IList<SettleResult>> SendAsync(
        GrpcChannel channel,
        ClusterLevel level,
        string group,
        SettlementOperation operation,
        LeasePart[] parts,
        TimeSpan longest,
        CancellationToken cancellationToken
    )
    {
        (string method, IMessage request) = Of(group, operation, Leases(parts));
        await level.RequireAsync(request, cancellationToken).ConfigureAwait(false);
        RepeatedField<SettleResult> results = await channel
            .CallAsync(
                "/goqueue.v1.Groups/" + method,
                request,
                static response => GroupsAckResponse.Parser.ParseFrom(response.Span).Results,
                longest,
                cancellationToken
            )
            .ConfigureAwait(false);
        return results.Count == parts.Length
            ? results
            : throw new GoQueueException(ErrorCode.Internal, $"the server returned {results.Count} results for {parts.Length} leases");
    }

    private static (string Method, IMessage Request) Of(string group, SettlementOperation operation, List<PartitionLeases> leases)
    {
        switch (operation.Settlement)
        {
            case Settlement.Ack:
                GroupsAckRequest ack = new() { Group = group, Leases = { leases } };
                if (operation.Result is { } result)
                {
                    ack.Result = result;
                }

                return ("Ack", ack);
            case Settlement.Nack:
                GroupsNackRequest nack = new() { Group = group, Leases = { leases } };
                if (operation.Millis is { } delay)
                {
                    nack.DelayMs = delay;
                }

                if (operation.At is { } at)
                {
                    nack.DeliverAtMs = at;
                }

                if (operation.Reason is { } cause)
                {
                    nack.Reason = cause;
                }

                return ("Nack", nack);
            case Settlement.Snooze:
                GroupsSnoozeRequest snooze = new()
                {
                    Group = group,
                    Leases = { leases },
                    DelayMs = operation.Millis ?? 0,
                };
                if (operation.Reason is { } why)
                {
                    snooze.Reason = why;
                }

                return ("Snooze", snooze);
            case Settlement.Reject:
                GroupsRejectRequest reject = new() { Group = group, Leases = { leases } };
                if (operation.Reason is { } reason)
                {
                    reject.Reason = reason;
                }

                return ("Reject", reject);
            case Settlement.GiveBack or Settlement.Extend or Settlement.Renew:
                GroupsSetVisibilityRequest extend = new()
                {
                    Group = group,
                    VisibilityMs = operation.Millis ?? 0,
                    Unstarted = operation.IsUnstarted,
                    Leases = { leases },
                };
                if (operation.Progress is { } progress)
                {
                    extend.Progress = progress;
                }

                return ("SetVisibility", extend);
            default:
                throw new InvariantViolationException($"settlement {operation.Settlement} has no call");
        }
    }

    public static List<PartitionLeases> Leases(LeasePart[] parts)
    {
        List<PartitionLeases> partitions = [];
        foreach (LeasePart part in parts)
        {
            int number = part.Run.Partition.Name.Partition;
            if (partitions.Count == 0 || partitions[^1].Partition != number || partitions[^1].TopicId != part.Run.TopicId)
            {
                partitions.Add(new PartitionLeases { TopicId = part.Run.TopicId, Partition = number });
            }

            partitions[^1].Leases.Add(part.Run.PartOf(part.First, part.Count));
        }

        return partitions;
    }
}
