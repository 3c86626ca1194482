namespace GoQueue.Core.Tests;

public sealed class Crc32Tests
{
    [Fact]
    public void It_has_the_standard_check_value_and_is_unsigned()
    {
        Assert.Equal(0xCBF43926, Crc32.Hash("123456789"u8));
        Assert.Equal((int)(0xCBF43926 % 7), Crc32.PartitionOf("123456789"u8, 7));
    }
}
