using GoQueue.Chaos.Runs;
using GoQueue.History.Events;

namespace GoQueue.Chaos.Tests.Runs;

public sealed class CommonOrderTests
{
    [Theory]
    [InlineData("123", null)]
    [InlineData("132", "position 1")]
    [InlineData("12", "position 2")]
    [InlineData("1234", "position 3")]
    public void Another_order_or_length_is_a_violation(string last, string? position)
    {
        string? violation = CommonOrder.FindViolation([OrderOf("123"), OrderOf("123"), OrderOf(last)]);

        Assert.Equal(position, violation?.Split(':')[0].Split(" at ")[1]);

        static (string, List<MessageId?>) OrderOf(string digits) => (digits, [.. digits.Select(static one => new MessageId(1, one))]);
    }
}
