using GoQueue.Client.Tests.Fixtures;
using GoQueue.Core;

namespace GoQueue.Client.Tests;

/// <summary>A request can fail after its caller has cancelled. The test framework fails the run if that exception stays unobserved.</summary>
public sealed class CancelledWaitTests
{
    private static readonly ProducerMessage Message = ProducerMessage.OfText("k", "v") with { MessageId = "id" };

    [Theory]
    [InlineData("read")]
    [InlineData("message id")]
    [InlineData("job")]
    [InlineData("transaction")]
    public async Task A_failure_after_the_cancellation_is_observed(string call)
    {
        await using ClientFixture fixture = await ClientFixture.StartAsync(systemTime: true);
        fixture.Server.AddTopic("t");
        using CancellationTokenSource cancel = new();
        using ManualResetEventSlim cancelled = new();
        fixture.Server.OnPublish = (_, _) => PublishPlan.Refuse(CancelAndRefuse());
        fixture.Server.OnCall = method => method == "GetMetadata" && call is ("read" or "message id") ? CancelAndRefuse() : ErrorCode.None;
        await using GoQueueTransaction? transaction = call == "transaction" ? await fixture.Client.Transactions.BeginAsync("p") : null;

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => CallAsync(cancel.Token));
        cancelled.Set();

        // A second call fails after the first request, or together with it.
        await Record.ExceptionAsync(() => CallAsync(CancellationToken.None));

        ErrorCode CancelAndRefuse()
        {
            _ = cancel.CancelAsync();
            cancelled.Wait(TimeSpan.FromMinutes(1));
            return ErrorCode.PermissionDenied;
        }

        Task CallAsync(CancellationToken token) =>
            call switch
            {
                "read" => fixture.Consumer(new ConsumerOptions { Topic = "t" }).ReadAsync(token).FirstAsync(token).AsTask(),
                "message id" => fixture.Producer().NewMessageIdAsync("t", token).AsTask(),
                "job" => fixture.Client.Jobs.EnqueueAsync("t", Message, cancellationToken: token),
                _ => transaction!.PublishAsync("t", [Message], token),
            };
    }
}
