using System.Text.Json;
using GoQueue.Chaos.Workloads.Sqs;
using GoQueue.Harness.Clusters;
using GoQueue.History.Events;

namespace GoQueue.Chaos.Tests.Workloads;

public sealed class SqsResultTests
{
    [Theory]
    [InlineData(400, EventType.Fail)]
    [InlineData(500, EventType.Info)]
    [InlineData(503, EventType.Info)]
    public void Only_a_sender_error_is_a_definite_failure(int status, EventType expected)
    {
        SqsResult result = Of(status, """{"__type":"com.amazonaws.sqs#Code"}""");

        Assert.Equal((expected, "Code"), (result.Outcome, result.Error));
        Assert.Equal(expected, result.Entry("0").Outcome);
    }

    [Theory]
    [InlineData(true, EventType.Fail)]
    [InlineData(false, EventType.Info)]
    public void A_request_without_a_response_has_failed_only_if_it_was_not_sent(bool isUnsent, EventType expected) =>
        Assert.Equal(expected, SqsResult.Of(new NodeRestResponse(0, default) { IsUnsent = isUnsent }).Outcome);

    [Fact]
    public void Each_entry_of_a_batch_has_its_own_outcome()
    {
        SqsResult batch = Of(
            200,
            """{"Successful":[{"Id":"2"}],"Failed":[{"Id":"1","Code":"A","SenderFault":false},{"Id":"0","Code":"B","SenderFault":true}]}"""
        );

        Assert.Equal([EventType.Fail, EventType.Info, EventType.Ok], Enumerable.Range(0, 3).Select(id => batch.Entry($"{id}").Outcome));
        Assert.Throws<InvalidDataException>(() => batch.Entry("3"));
    }

    private static SqsResult Of(int status, string body) => SqsResult.Of(new NodeRestResponse(status, JsonElement.Parse(body)));
}
