namespace GoQueue.Hosting.Tests;

public sealed class UnknownTypesTests
{
    private readonly TestClock clock = new();

    [Fact]
    public void A_timeout_dead_letters_only_the_messages_that_have_waited_and_is_forgotten()
    {
        UnknownTypes types = new(TimeSpan.FromSeconds(20), clock);

        Assert.True(IsLeft(types, second: 0, offset: 0));
        Assert.False(IsLeft(types, second: 20, offset: 0));
        Assert.False(IsLeft(types, second: 21, offset: 1));
        Assert.True(IsLeft(types, second: 22, offset: 2, publishedAt: 22));
        Assert.False(IsLeft(types, second: 45, offset: 3));
        Assert.True(IsLeft(types, second: 51, offset: 4));
    }

    private bool IsLeft(UnknownTypes types, int second, long offset, int publishedAt = 0)
    {
        clock.SetUtcNow(clock.Start.AddSeconds(second));
        ProducerMessage content = ProducerMessage.OfText(null, "{}") with { Timestamp = clock.Start.AddSeconds(publishedAt) };
        return types.ShouldLeave("New", GoQueueModelFactory.GroupMessage("orders", content, offset), out _);
    }
}
