using System.Text.Json;
using GoQueue.Kafka.Protocol;
using GoQueue.Server.Tests.Kafka;
using GoQueue.Testing;

namespace GoQueue.Server.Tests.Access;

[Trait("Speed", "Slow")]
public sealed class OffsetResetAuditTests
{
    [Fact]
    public async Task A_Kafka_commit_from_outside_the_group_is_audited_with_its_result()
    {
        await using SecureNode node = await SecureNode.StartAsync("kafka-port=0");
        using KafkaWire client = await node.ConnectKafkaAsync("PLAIN", await node.CreateKeyAsync("ada", "admin"));
        Assert.Equal(KafkaError.UnknownTopicOrPartition, await client.CommitAsync(0, group: "billing"));
        await node.SendAsync(node.AdminKey, "POST", "/v1/topics", """{"name":"orders","partitions":1}""");
        Assert.Equal(KafkaError.None, await client.CommitAsync(0, group: "billing"));

        await Eventually.TrueAsync(() => Commits().Count() == 2, "the log is written");
        Assert.Equal(["ada, group billing, refused: UnknownTopicOrPartition", "ada, group billing, ok"], Commits());

        IEnumerable<string> Commits() =>
            from line in node.AuditLines()
            where line.Contains("Kafka OffsetCommit", StringComparison.Ordinal) && line.EndsWith('}')
            let entry = JsonSerializer.Deserialize<JsonElement>(line)
            select $"{entry.GetProperty("user")}, {entry.GetProperty("on")[0]}, {entry.GetProperty("result")}";
    }
}
