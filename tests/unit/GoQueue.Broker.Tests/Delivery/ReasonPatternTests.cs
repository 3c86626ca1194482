using GoQueue.Broker.Redriving;

namespace GoQueue.Broker.Tests.Delivery;

public sealed class ReasonPatternTests
{
    [Theory]
    [InlineData("order 4711 not found.", "order * not found.")]
    [InlineData("user 3f2a9c1e-abcd-4e1f-beef-0123456789ab is locked", "user * is locked")]
    [InlineData("customer cus_N1x9 (ann@example.org) owes -1,200.50", "customer * (*) owes *")]
    [InlineData("timeout at 2030-01-02T03:04:05.678Z after 30s", "timeout at * after *")]
    [InlineData("GET /orders/17/items from 10.0.0.7:443", "GET /orders/*/items from *")]
    [InlineData("commit deadbeef is missing", "commit * is missing")]
    [InlineData("Amazon.S3.AmazonS3Exception: denied\r\n   at Upload() line 12", "Amazon.S3.AmazonS3Exception: denied")]
    [InlineData("订单123不存在", "订单*不存在")]
    [InlineData("", "")]
    public void Ids_numbers_and_stack_frames_are_ignored(string reason, string pattern) => Assert.Equal(pattern, ReasonPattern.Of(reason));
}
