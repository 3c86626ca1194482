namespace GoQueue.Client.Tests;

public sealed class AddressTests
{
    [Theory]
    [InlineData("::1", "http://[::1]:9000/")]
    [InlineData("[::1]", "http://[::1]:9000/")]
    [InlineData("[::1]:80", "http://[::1]:80/")]
    [InlineData("broker:80", "http://broker/")]
    [InlineData("https://[fd00::1]:9443, https://broker", "https://[fd00::1]:9443/ https://broker:9000/")]
    public void Nodes_are_named_by_host_or_address_with_or_without_a_port(string given, string expected) =>
        Assert.Equal(expected.Split(' ').Select(address => new Uri(address)), new GoQueueClientOptions { Address = given }.Validate());
}
