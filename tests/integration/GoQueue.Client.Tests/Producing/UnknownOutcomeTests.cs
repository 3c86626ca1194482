using GoQueue.Client.Tests.Fixtures;
using GoQueue.Core;
using GoQueue.Testing;

namespace GoQueue.Client.Tests.Producing;

/// <summary>
/// Two batches are stored without the producer being told so, and the first is given up. The second must keep its sequence, or it is stored
/// twice.
/// </summary>
public sealed class UnknownOutcomeTests
{
    [Theory]
    [InlineData(ErrorCode.NotEnoughReplicasAfterAppend)]
    [InlineData(ErrorCode.OutcomeUnknown)]
    [InlineData(ErrorCode.Timeout)]
    public async Task The_batch_behind_one_whose_time_is_over_is_stored_once(ErrorCode answer)
    {
        await using ClientFixture fixture = await ClientFixture.StartAsync();
        ScriptedPartition[] stored = fixture.Server.AddTopic("t");
        (Task first, Task<DeliveryReport> second) = await StoreTwoAsync(fixture, answer, static _ =>
            PublishPlan.Refuse(ErrorCode.NotEnoughReplicas)
        );
        await AdvanceUntilAsync(fixture, () => fixture.Server.Publishes >= 5, "both went again, so the first answers were read");

        fixture.Time.Advance(TimeSpan.FromSeconds(40));
        await AdvanceUntilAsync(fixture, () => first.IsCompleted, "the time of the first is over");
        fixture.Server.OnPublish = static (_, _) => PublishPlan.Store;
        await AdvanceUntilAsync(fixture, () => second.IsCompleted, "the second is acknowledged");

        Assert.Equal(["before", "first", "second"], stored[0].Values());
        Assert.Equal(2, (await second).Offset);
        Assert.Contains(
            "times and may have been stored",
            (await Assert.ThrowsAsync<GoQueueException>(() => first)).Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task The_batch_behind_one_whose_repeat_is_refused_for_good_is_stored_once()
    {
        await using ClientFixture fixture = await ClientFixture.StartAsync();
        ScriptedPartition[] stored = fixture.Server.AddTopic("t");
        (Task first, Task<DeliveryReport> second) = await StoreTwoAsync(fixture, ErrorCode.OutcomeUnknown, static number => number == 3
                ? PublishPlan.Refuse(ErrorCode.PermissionDenied)
            : number == 4 ? PublishPlan.Refuse(ErrorCode.Overloaded)
            : PublishPlan.Store);

        await AdvanceUntilAsync(fixture, () => second.IsCompleted, "the second is acknowledged");

        Assert.Equal(["before", "first", "second"], stored[0].Values());
        Assert.Equal(2, (await second).Offset);
        Assert.Contains(
            "An earlier attempt may have been stored",
            (await Assert.ThrowsAsync<GoQueueException>(() => first)).Message,
            StringComparison.Ordinal
        );
    }

    /// <summary>The second is 20 s younger than the first, and each has a minute.</summary>
    /// <param name="later">What becomes of the publishes from number 3 on.</param>
    private static async Task<(Task First, Task<DeliveryReport> Second)> StoreTwoAsync(
        ClientFixture fixture,
        ErrorCode answer,
        Func<long, PublishPlan> later
    )
    {
        GoQueueProducer producer = fixture.Producer(
            new ProducerOptions { Linger = TimeSpan.Zero, DeliveryTimeout = TimeSpan.FromMinutes(1) }
        );
        await producer.SendAsync("t", ProducerMessage.OfText("k", "before"));
        TaskCompletionSource gate = new(TaskCreationOptions.RunContinuationsAsynchronously);
        fixture.Server.BeforePublish = () => gate.Task;
        fixture.Server.OnPublish = (number, _) => number <= 2 ? new PublishPlan(PublishStep.StoreAndRefuse, answer) : later(number);
        long sent = producer.Statistics.BytesSent;
        Task first = producer.SendAsync("t", ProducerMessage.OfText("k", "first")).AsTask();
        await Eventually.TrueAsync(() => producer.Statistics.BytesSent > sent, "the first is sent");
        sent = producer.Statistics.BytesSent;
        fixture.Time.Advance(TimeSpan.FromSeconds(20));
        Task<DeliveryReport> second = producer.SendAsync("t", ProducerMessage.OfText("k", "second")).AsTask();
        await Eventually.TrueAsync(() => producer.Statistics.BytesSent > sent, "the second is sent");
        gate.SetResult();
        return (first, second);
    }

    private static Task AdvanceUntilAsync(ClientFixture fixture, Func<bool> isDone, string what) =>
        Eventually.TrueAsync(
            () =>
            {
                fixture.Time.Advance(TimeSpan.FromMilliseconds(5)); // little beside the time-outs, enough for the pauses between tries
                return isDone();
            },
            what
        );
}
