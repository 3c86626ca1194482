using System.Text;
using GoQueue.Core.Records;

namespace GoQueue.Core.Tests.Records;

public sealed class TraceContextTests
{
    private const string Good = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01";

    [Fact]
    public void W1_a_traceparent_reads_back_as_it_was_written()
    {
        Assert.True(TraceContext.TryParse(Encoding.ASCII.GetBytes(Good), out TraceContext context));

        Assert.Equal((Good, true), (context.ToString(), context.IsSampled));
        Assert.Equal("4bf92f3577b34da6a3ce929d0e0e4736", context.TraceIdText);
    }

    [Theory]
    [InlineData("00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-00", false)]
    [InlineData("00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-02", false)] // random trace id: another bit
    [InlineData("00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-03", true)]
    [InlineData("cc-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01", true)] // a version to come
    [InlineData("cc-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01-what-it-has-more", true)]
    public void W1_flags_are_bits_and_later_versions_are_read_as_far_as_they_are_known(string text, bool isSampled)
    {
        Assert.True(TraceContext.TryParse(Encoding.ASCII.GetBytes(text), out TraceContext context));

        Assert.Equal(isSampled, context.IsSampled);
    }

    [Theory]
    [InlineData("")]
    [InlineData("00")]
    [InlineData("00-00000000000000000000000000000000-00f067aa0ba902b7-01")]
    [InlineData("00-4bf92f3577b34da6a3ce929d0e0e4736-0000000000000000-01")]
    [InlineData("00-4BF92F3577B34DA6A3CE929D0E0E4736-00f067aa0ba902b7-01")]
    [InlineData("00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-0A")]
    [InlineData("00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01-more")]
    [InlineData("00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-1")]
    [InlineData("cc-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01more")]
    [InlineData("ff-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01")]
    [InlineData("0x-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01")]
    [InlineData("00_4bf92f3577b34da6a3ce929d0e0e4736_00f067aa0ba902b7_01")]
    [InlineData(" 00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01")]
    public void W1_anything_else_is_ignored_as_a_whole(string text) =>
        Assert.False(TraceContext.TryParse(Encoding.UTF8.GetBytes(text), out _));
}
