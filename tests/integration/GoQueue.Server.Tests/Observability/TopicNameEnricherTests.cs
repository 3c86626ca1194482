using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Topics;
using GoQueue.Server.Observability;
using Serilog.Events;
using Serilog.Parsing;

namespace GoQueue.Server.Tests.Observability;

public sealed class TopicNameEnricherTests
{
    private const string Id = "8d9f0b6c2f5e4f0c9a7f6f0f7c1d2e3a";
    private const string UnknownId = "0af7651916cd43dd8448eb211c80319c";

    private static readonly TopicId Orders = new(Guid.Parse(Id));

    private readonly MetadataState state = new();
    private readonly TopicNameEnricher enricher = new();

    public TopicNameEnricherTests()
    {
        TopicSettings settings = new() { ReplicationFactor = 1 };
        CreateTopicCommand create = new(Orders, "orders", settings, PartitionLayout.Equal([NodeList.Of(new NodeId("n1"))]), new(0));
        Assert.IsType<MetadataOutcome.TopicCreated>(state.Apply(create, 0));
        enricher.Follow(() => state.Image);
    }

    [Theory]
    [InlineData("Partition", $"{Id}-12", "orders-12")]
    [InlineData("Partition", $"{UnknownId}-0", $"{UnknownId}-0")]
    [InlineData("Error", $"partition {Id}-0 stopped: /data/{Id}-0 is corrupt", $"partition orders-0 stopped: /data/{Id}-0 is corrupt")]
    [InlineData("Error", $"no topic has the id {Id}", $"no topic has the id {Id}")]
    [InlineData("Aside", $"{Id}-0.damaged", $"{Id}-0.damaged")]
    public void Partitions_get_the_topic_name_and_paths_keep_the_id(string property, string logged, string expected) =>
        Assert.Equal(new ScalarValue(expected), Enrich(property, logged).Properties[property]);

    [Fact]
    public void The_topic_id_is_kept_as_a_property() =>
        Assert.Equal(new ScalarValue(Id), Enrich("Partition", $"{Id}-0").Properties["TopicId"]);

    [Fact]
    public void A_deleted_topic_that_can_be_restored_is_still_named()
    {
        DeleteTopicCommand delete = new(Orders) { At = new(1000), KeptUntil = new(2000) };
        Assert.IsType<MetadataOutcome.TopicDeleted>(state.Apply(delete, 1));

        Assert.Equal(new ScalarValue("orders-0"), Enrich("Partition", $"{Id}-0").Properties["Partition"]);
    }

    private LogEvent Enrich(string property, string text)
    {
        MessageTemplate template = new MessageTemplateParser().Parse($"{{{property}}}");
        LogEvent written = new(DateTimeOffset.UnixEpoch, LogEventLevel.Warning, null, template, [new(property, new ScalarValue(text))]);
        enricher.Enrich(written, null!);
        return written;
    }
}
