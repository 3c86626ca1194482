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

    [Theory]
    [InlineData("ftp://user:hunter2@broker")]
    [InlineData("https://user:hunter2@broker/path")]
    [InlineData("https://broker?hunter2=1")]
    [InlineData("broker;ClientId=app,ApiKey=hunter2")]
    [InlineData("broker;RequestTimeout=5s ApiKey=hunter2")]
    public void A_mistyped_connection_string_does_not_echo_its_credential(string text) =>
        Assert.DoesNotContain(
            "hunter2",
            Assert.Throws<ArgumentException>(() => GoQueueClientOptions.Parse(text)).ToString(),
            StringComparison.Ordinal
        );

    [Fact]
    public void An_address_keeps_no_credential()
    {
        Assert.Equal(
            "http://broker:9000/",
            new GoQueueClientOptions { Address = "http://user:hunter2@broker?a=hunter2" }
                .Validate()[0]
                .ToString()
        );
        ArgumentException invalid = Assert.Throws<ArgumentException>(() =>
            new GoQueueClientOptions { Address = "ftp://u:hunter2,x@broker" }.Validate()
        );
        Assert.DoesNotContain("hunter2", invalid.Message, StringComparison.Ordinal);
    }
}
