using GoQueue.Client;

namespace GoQueue.Testing.Tests;

public sealed class ExclusiveCommitTests(ExclusiveGroupFixture fixture) : IClassFixture<ExclusiveGroupFixture>
{
    private static readonly TimeSpan Backoff = TimeSpan.FromHours(1);

    [Theory]
    [Trait("Speed", "Slow")]
    [InlineData(true, false)]
    [InlineData(false, false)]
    [InlineData(false, true)]
    public async Task A_commit_omits_a_prefetched_redelivery(bool autoCommit, bool changesOwner)
    {
        GroupConsumerOptions options = await fixture.PublishAsync(Backoff, "a", "b", "c");
        options = options with { AutoCommit = autoCommit, AutoCommitInterval = TimeSpan.FromMilliseconds(10) };
        await using Member first = new(fixture, options);
        await using Member second = new(fixture, options);
        (await first.ReadAsync("a")).Nack();
        await first.Consumer.FlushAsync();
        if (changesOwner)
        {
            await first.DisposeAsync();
        }

        Member owner = changesOwner ? second : first;
        GroupMessage processed = await owner.ReadAsync("b");
        await owner.ReadAsync("c");
        await fixture.Broker.AdvanceAsync(2 * Backoff);
        if (!autoCommit)
        {
            await fixture.WaitForAsync(options, partition => partition.InFlight == 3, "the retry is prefetched");
            await owner.Consumer.CommitAsync(processed);
        }

        await owner.DisposeAsync();
        await using Member next = new(fixture, options);
        await next.ReadAsync("a");
        await next.Consumer.CommitAsync(await next.ReadAsync("c"));
        await fixture.WaitForAsync(options, partition => partition.Committed >= 3, "the offset passes the processed retry");
    }

    [Fact]
    public async Task The_committed_offset_passes_a_dead_letter()
    {
        GroupConsumerOptions options = await fixture.PublishAsync(Backoff, "a", "b");
        await using Member member = new(fixture, options);
        (await member.ReadAsync("a")).Reject();
        await member.Consumer.CommitAsync(await member.ReadAsync("b"));

        await fixture.WaitForAsync(options, partition => partition.Committed >= 2, "both messages are settled");
        Assert.Single(await fixture.Broker.Client.DeadLetters.PeekAsync(options.Topics[0]).ToListAsync());
    }

    private sealed class Member(ExclusiveGroupFixture fixture, GroupConsumerOptions options) : IAsyncDisposable
    {
        private IAsyncEnumerator<GroupMessage>? messages;

        public GoQueueGroupConsumer Consumer { get; } = fixture.Broker.Client.CreateGroupConsumer(options);

        public async Task<GroupMessage> ReadAsync(string expected)
        {
            messages ??= Consumer.ReadAsync().GetAsyncEnumerator();
            Assert.True(await messages.MoveNextAsync().AsTask().WaitAsync(TimeSpan.FromMinutes(1)));
            Assert.Equal(expected, messages.Current.ValueText);
            return messages.Current;
        }

        public ValueTask DisposeAsync() => Consumer.DisposeAsync();
    }
}
