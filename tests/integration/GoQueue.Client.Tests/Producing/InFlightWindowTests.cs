using GoQueue.Client.Producing;
using GoQueue.Core;

namespace GoQueue.Client.Tests.Producing;

public sealed class InFlightWindowTests
{
    [Fact]
    public void Batches_that_are_rejected_together_increase_the_backoff_once()
    {
        // The window uses neither the connection nor the partition.
        ProducerContext context = new(new GoQueueClientOptions { Address = "127.0.0.1:1" }, new ProducerOptions(), null!, null!, null!);
        InFlightWindow window = new(isIdempotent: false, limit: 5);
        while (window.CanSendNew)
        {
            ProducerBatch batch = new(null!, lane: default, knownPartitions: 1, createdAt: 0, context);
            Assert.True(batch.TryAppend(ProducerMessage.OfText("key", "value"), new UnixMillis(1), 1024, 0, null, 0));
            window.Send(batch);
        }

        for (int attempt = 1; attempt <= 3; attempt++)
        {
            Assert.Equal(5, window.Outstanding);
            Assert.All(window.Batches, batch => Assert.Equal(BatchDisposition.Kept, window.HandleResponse(batch, ErrorCode.NotLeader)));
            Assert.Equal(attempt, window.Failures);
            window.Recover([]);
        }
    }
}
