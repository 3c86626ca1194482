using System.Text;

namespace GoQueue.Core.Tests;

public sealed class Murmur2Tests
{
    /// <summary>The hashes that Kafka's own tests expect.</summary>
    [Theory]
    [InlineData("21", -973932308)]
    [InlineData("foobar", -790332482)]
    [InlineData("a-little-bit-long-string", -985981536)]
    [InlineData("a-little-bit-longer-string", -1486304829)]
    [InlineData("lkjh234lh9fiuh90y23oiuhsafujhadof229phr9h19h89h8", -58897971)]
    [InlineData("abc", 479470107)]
    public void It_is_that_of_Kafka(string key, int hash)
    {
        Assert.Equal(hash, Murmur2.Hash(Encoding.UTF8.GetBytes(key)));
        Assert.InRange(Murmur2.PartitionOf(Encoding.UTF8.GetBytes(key), 7), 0, 6);
    }
}
