using GoQueue.Client.Transport;
using GoQueue.Core;

namespace GoQueue.Client.Tests.Http2;

public sealed class ProxyStatusTests
{
    [Theory]
    [InlineData("2", "filter failed", ErrorCode.Unreachable)]
    [InlineData("12", "", ErrorCode.Unreachable)]
    [InlineData("12", "there is no such method", ErrorCode.MalformedRequest)]
    public void Only_the_status_of_a_proxy_is_transient(string status, string message, ErrorCode expected)
    {
        using HttpResponseMessage response = new() { Headers = { { "grpc-status", status }, { "grpc-message", message } } };

        Assert.Equal(expected, GrpcStatusReader.Read(response.Headers)?.Code);
    }
}
