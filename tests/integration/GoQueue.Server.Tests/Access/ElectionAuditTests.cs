using System.Text.Json;
using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Topics;
using GoQueue.Server.Security.Audit;
using Microsoft.Extensions.DependencyInjection;

namespace GoQueue.Server.Tests.Access;

/// <summary>What the cluster does by itself and an auditor asks for.</summary>
public sealed class ElectionAuditTests
{
    [Fact]
    public async Task An_unclean_election_is_in_the_audit_log_of_the_node_that_decided_it()
    {
        IMetadataLog? metadata = null;
        await using SecureNode node = await SecureNode.StartAsync(broker => broker with { Metadata = metadata = broker.Metadata });
        await node.SendAsync(node.AdminKey, "POST", "/v1/topics", """{"name":"orders","partitions":3}""");
        Assert.True(metadata!.Image.TryGetTopic("orders", out TopicImage? topic));
        PartitionChange change = new()
        {
            Partition = new TopicPartition(topic.Id, new PartitionIndex(2)),
            Expected = PartitionEpoch.Zero,
            Leader = new NodeId("n3"),
            InSync = NodeList.Of(new NodeId("n3")),
            Election = ElectionKind.Unclean,
        };

        new ElectionAudit(node.Node.Host.Services.GetRequiredService<AuditLog>(), new NodeId("n1"), metadata).Record(change);

        string? line = null;
        await GoQueue.Testing.Eventually.TrueAsync(
            () => (line = node.AuditLines().FirstOrDefault(static line => line.Contains("unclean", StringComparison.Ordinal))) is not null,
            "it is written"
        );
        JsonElement entry = JsonElement.Parse(line!);
        Assert.Equal(("n1", "node", "unclean election", "ok"), (Text("user"), Text("credential"), Text("act"), Text("result")));
        Assert.Equal("topic orders", entry.GetProperty("on")[0].GetString());
        Assert.Equal("""{"partition":2,"leader":"n3"}""", Text("request"));

        string? Text(string name) => entry.GetProperty(name).GetString();
    }
}
