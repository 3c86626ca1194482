using GoQueue.Core;
using GoQueue.Kafka.Serving;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Topics;

namespace GoQueue.Kafka.Records;

/// <summary>
/// Delays a connection's Produce request instead of rejecting it for a transient reason. A producer without idempotence has further
/// requests in flight, and these would overtake the retry of the rejected one.
/// </summary>
internal sealed class ProduceBackpressure(IKafkaBroker broker, IKafkaClient client, TimeProvider time)
{
    private const int MaxWaitMillis = 10_000;

    /// <summary>Does not throw on a disconnect, because a request with acks=0 must still be stored.</summary>
    public async ValueTask WaitAsync(ProduceRequest request, CancellationToken cancellationToken)
    {
        long started = time.GetTimestamp();
        TimeSpan limit = TimeSpan.FromMilliseconds(Math.Clamp(request.TimeoutMillis, 0, MaxWaitMillis));
        bool hasCaughtUp = false;
        foreach (ProducedBatch batch in request.Batches)
        {
            string name = client.ToInternal(batch.Topic);
            if (
                !broker.Image.TryGetTopic(name, out TopicImage? topic)
                && !hasCaughtUp
                && client.IsAllowed(AclOperation.Write, ResourceKind.Topic, name)
            )
            {
                // Another node may have just created the topic.
                hasCaughtUp = true;
                await broker.Planner.CatchUpAsync(CancellationToken.None);
                broker.Image.TryGetTopic(name, out topic);
            }

            if (topic is not null)
            {
                TopicPartition partition = new(topic.Id, new PartitionIndex(batch.Partition));
                await broker.LocalReplicas.WaitUntilWritableAsync(
                    partition,
                    batch.Records.Length,
                    limit - time.GetElapsedTime(started),
                    cancellationToken
                );
            }
        }
    }
}
