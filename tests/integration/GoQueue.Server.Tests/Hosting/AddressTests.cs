using System.Net;
using System.Text.Json;
using GoQueue.Server.Runtime;
using GoQueue.Server.Tests.Fixtures;

namespace GoQueue.Server.Tests.Hosting;

public sealed class AddressTests
{
    [Theory]
    [InlineData("http://127.0.0.1:80", "127.0.0.1:80")]
    [InlineData("http://[::1]:80", "[::1]:80")]
    [InlineData("http://0.0.0.0:8080", "0.0.0.0:8080")]
    [InlineData("http://[::]:8080", "[::]:8080")]
    public void A_listener_is_announced_with_its_port_whatever_that_is(string reported, string announced) =>
        Assert.Equal(announced, ServerAddresses.Parse(reported).ToString());

    [Fact]
    public async Task A_node_on_loopback_also_listens_on_IPv6_loopback()
    {
        await using TestNode node = await TestNode.StartAsync(["kafka-port=0", "sqs-port=0"]);
        ServerAddresses bound = node.Host.Addresses;

        using HttpResponseMessage response = await node.Http.GetAsync(new Uri($"http://[::1]:{bound.Http.Port}/v1/topics"));

        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
        foreach (int port in (int[])[bound.Grpc.Port, bound.Kafka!.Port, bound.Sqs!.Port])
        {
            using System.Net.Sockets.TcpClient client = new();
            await client.ConnectAsync(IPAddress.IPv6Loopback, port);
        }
    }

    [Fact]
    public async Task The_addresses_that_a_node_on_IPv6_tells_can_be_used_as_they_stand()
    {
        await using TestNode node = await TestNode.StartAsync(["bind=::1"]);
        ServerAddresses bound = node.Host.Addresses;
        JsonElement broker = (await node.SendAsync("GET", "/v1/admin/brokers")).Json.GetProperty("brokers")[0];
        Assert.Equal(
            [bound.Http.ToString(), bound.Grpc.ToString(), bound.Peer!.ToString()],
            new[] { "httpEndpoint", "grpcEndpoint", "peerEndpoint" }.Select(name => broker.GetProperty(name).GetString())
        );
        JsonElement member = (await node.SendAsync("GET", "/v1/admin/quorum")).Json.GetProperty("members")[0];
        Assert.Equal(bound.Peer.ToString(), member.GetProperty("endpoint").GetString());
    }
}
