using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Metadata.Topics;

namespace GoQueue.Simulation.Clients.Groups;

internal static class DeadLetterReader
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    /// <summary>Returns the values of a topic's dead letters, including duplicates, or null if they cannot be read now.</summary>
    public static async Task<List<long>?> ReadAsync(
        ClientWorld world,
        SimulatedClient client,
        string source,
        Func<int> anyHost,
        Action<string> failed
    )
    {
        List<long> values = [];
        if (!world.NewestImage().TryGetTopic($"{source}.dlq", out TopicImage? topic))
        {
            return values;
        }

        foreach (PartitionImage partition in topic.Partitions)
        {
            TopicPartition id = new(topic.Id, partition.Index);
            Offset position = Offset.Zero;
            while (true)
            {
                Offset from = position;
                ClientAnswer<FetchResult> answer = await world.Network.CallAsync(
                    client.Process,
                    world.TrueLeader(id) ?? anyHost(),
                    node => node.Partitions.FetchAsync(new FetchRequest(id, from, 1 << 20, TimeSpan.Zero), CancellationToken.None),
                    Timeout
                );
                if (answer is { IsKnown: true, Value: { Error.Code: ErrorCode.OffsetOutOfRange } expired } && expired.LogStartOffset > from)
                {
                    position = expired.LogStartOffset; // the topic inherits the retention of its source
                    continue;
                }

                if (answer is not { IsKnown: true, Value: { IsOk: true } result })
                {
                    failed($"reading the dead letters of {source} in {id}: {(answer.IsKnown ? answer.Value!.Error : "no answer")}");
                    return null;
                }

                using FetchResult owned = result;
                values.AddRange(LeasedMessage.Values(result.Slices).Values);
                if (result.NextOffset == position)
                {
                    if (position < result.HighWatermark)
                    {
                        failed($"reading the dead letters of {source} in {id}: a transaction is open at {position}");
                        return null;
                    }

                    break;
                }

                position = result.NextOffset;
            }
        }

        return values;
    }
}
