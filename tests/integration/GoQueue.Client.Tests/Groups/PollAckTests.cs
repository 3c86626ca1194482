using System.Collections.Concurrent;
using GoQueue.Client.Tests.Fixtures;
using GoQueue.Contracts.V1;
using GoQueue.Testing;
using ErrorCode = GoQueue.Core.ErrorCode;

namespace GoQueue.Client.Tests.Groups;

/// <summary>
/// Acknowledgements that a poll carries. A stalled thread can make any one of them take its own request, so each test processes jobs until
/// a poll has carried one.
/// </summary>
public sealed class PollAckTests
{
    private readonly ConcurrentQueue<SettleFailure> failures = new();

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public async Task Each_job_is_acknowledged_once_even_if_the_broker_ignores_or_does_not_confirm_it(bool ignores, bool losesResponse)
    {
        await using ClientFixture fixture = await GroupConsumerTests.StartAsync(0);
        ScriptedGroup group = fixture.Server.Group;
        group.IgnoresAcks = ignores;
        fixture.Server.CutGroupCall = method =>
            losesResponse && method == "Poll" && group.Requests.OfType<GroupsPollRequest>().Last().AckLeases.Count > 0;

        int jobs = await RunAsync(fixture);

        Assert.Equal(Enumerable.Range(0, jobs).Select(static offset => (long)offset), group.Acked(0));
        Assert.Empty(failures);
        if (!ignores && !losesResponse)
        {
            Assert.Equal(jobs, group.Requests.Count(static one => one is GroupsAckRequest or GroupsPollRequest { AckLeases.Count: > 0 }));
        }
    }

    [Fact]
    public async Task A_failed_acknowledgement_is_reported()
    {
        await using ClientFixture fixture = await GroupConsumerTests.StartAsync(0);
        fixture.Server.Group.OnSettle = static (_, _) => ErrorCode.UnknownReceipt;

        int jobs = await RunAsync(fixture);

        Assert.Equal(jobs, failures.Count);
    }

    private async Task<int> RunAsync(ClientFixture fixture)
    {
        ScriptedGroup group = fixture.Server.Group;
        group.AcceptsAcks = true;
        using CancellationTokenSource stop = new();
        GroupConsumerOptions options = new()
        {
            Group = "g",
            Topics = ["t"],
            OnSettleFailed = failures.Enqueue,
        };
        Task running = fixture.GroupConsumer(options).RunAsync(static (_, _) => Task.CompletedTask, stop.Token);
        int jobs = 0;
        while (!group.Requests.Any(static one => one is GroupsPollRequest { AckLeases.Count: > 0 }))
        {
            Assert.InRange(++jobs, 1, 1000);
            await fixture.SendAsync("t", ["job"]);
            await Eventually.TrueAsync(() => group.Acked(0).Length + failures.Count >= jobs, "the job is settled");
        }

        await stop.CancelAsync();
        await running;
        return jobs;
    }
}
