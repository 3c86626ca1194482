using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.Metadata.Groups;
using GoQueue.Testing;

namespace GoQueue.Broker.Tests.Fixtures;

/// <summary>A message as a consumer of a group got it.</summary>
internal sealed record Delivered(string Value, Receipt Receipt, int Attempt, TopicPartition Partition, Offset Offset);

/// <summary>A consumer of a shared group.</summary>
internal sealed class Worker(IGroupRequests groups, string group, string topic, string name = "a", GroupOrder? order = null)
{
    public async Task<IReadOnlyList<Delivered>> PollAsync(
        int max = 100,
        TimeSpan? visibility = null,
        TimeSpan? wait = null,
        int maxBytes = 1 << 20
    )
    {
        PollRequest request = new(group, [topic], max, maxBytes, wait ?? TimeSpan.Zero, visibility) { Consumer = name, Order = order };
        Result<PollResult> polled = await groups.PollAsync(request, CancellationToken.None);
        Assert.True(polled.IsOk, polled.Error.ToString());
        using PollResult result = polled.Value;
        return Read(result);
    }

    /// <summary>
    /// One message, which may have to come back first: what a lease that ran out holds comes a moment later, when somebody has looked at
    /// the clock.
    /// </summary>
    public async Task<Delivered> NextAsync(TimeSpan visibility)
    {
        IReadOnlyList<Delivered> got = [];
        await Eventually.TrueAsync(async () => (got = await PollAsync(max: 1, visibility)).Count > 0, "the next message comes");
        return Assert.Single(got);
    }

    public static IReadOnlyList<Delivered> Read(PollResult result)
    {
        List<Delivered> messages = [];
        foreach (PolledPartition partition in result.Partitions)
        {
            Dictionary<string, string> values = Batches
                .Read(partition.Slices)
                .Distinct()
                .Select(record => record.Split('=', 2))
                .ToDictionary(parts => parts[0], parts => parts[1]);
            foreach (LeasedRange lease in partition.Leases)
            {
                for (int i = 0; i < lease.Count; i++)
                {
                    Offset offset = lease.First + i;
                    messages.Add(
                        new Delivered(
                            values[offset.ToString()],
                            new Receipt(partition.Partition, offset, 1, lease.Delivery),
                            lease.Attempt,
                            partition.Partition,
                            offset
                        )
                    );
                }
            }
        }

        return messages;
    }

    public Task<ErrorCode[]> AckAsync(params IEnumerable<Delivered> messages) => SettleAsync(Settlement.Acknowledge, messages);

    public async Task<ErrorCode[]> SettleAsync(
        Settlement settlement,
        IEnumerable<Delivered> messages,
        TimeSpan? delay = null,
        string? reason = null
    )
    {
        Receipt?[] receipts = [.. messages.Select(message => (Receipt?)message.Receipt)];
        Result<IReadOnlyList<SettleOutcome>> settled = await groups.SettleAsync(
            new SettleRequest(group, settlement, receipts, delay, reason),
            CancellationToken.None
        );
        Assert.True(settled.IsOk, settled.Error.ToString());
        return [.. settled.Value.Select(outcome => outcome.Error.Code)];
    }
}
