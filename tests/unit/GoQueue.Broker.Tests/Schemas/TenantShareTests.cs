using GoQueue.Broker.Redriving;
using GoQueue.Broker.Schemas;
using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Jobs;
using GoQueue.Metadata.Schemas;

namespace GoQueue.Broker.Tests.Schemas;

/// <summary>One tenant cannot use up a capacity that the whole cluster shares.</summary>
public sealed class TenantShareTests
{
    private readonly MetadataState state = new();

    public TenantShareTests()
    {
        Apply(new AlterTenantCommand(new TenantChange.Create("acme", new UnixMillis(1))));
        Apply(new AlterTenantCommand(new TenantChange.Create("beta", new UnixMillis(1))));
    }

    [Fact]
    public void A_tenant_gets_half_of_the_schema_registry()
    {
        string text = new('x', SchemaImage.MaxTextLength);
        for (int i = 1; TenantSchemas.CheckCapacity(state.Image, $"acme/{i}", text.Length) is null; i++)
        {
            Apply(new RegisterSchemaCommand($"acme/{i}", 0, new Guid(i, 0, 0, new byte[8]), SchemaType.Avro, text, []));
        }

        Assert.Equal(SchemaRegistry.MaxTextLength / 2, state.Image.Schemas.TextLength);
        Assert.Null(TenantSchemas.CheckCapacity(state.Image, "beta/orders", text.Length));
    }

    [Fact]
    public void A_tenant_gets_half_of_the_slots_for_active_redrives()
    {
        Redrive acme = new()
        {
            TopicId = Guid.Empty,
            Topic = "acme/orders.dlq",
            Choice = new RedriveChoice(),
            Targets = [],
        };
        while (RedriveSlots.CheckCapacity(state.Image, acme) is null)
        {
            Apply(new AlterJobCommand(0, 0, IsActive: true, acme.ToDocument()));
        }

        Assert.Equal(JobImage.MaxCount / 2, state.Image.Jobs.Count);
        Assert.Null(RedriveSlots.CheckCapacity(state.Image, acme with { Topic = "beta/orders.dlq" }));
    }

    private void Apply(MetadataCommand command) => Assert.Null(state.Apply(command, state.Image.Version).Error);
}
