using GoQueue.Metadata;
using GoQueue.Server.Api.Node;
using GoQueue.Server.Api.Plans;
using GoQueue.Server.Configuration;
using GoQueue.Server.Runtime;
using GoQueue.Server.Tests.Fixtures;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Tests.Settings;

/// <summary>Requests that run before the background task has applied the metadata. The settings under test have no such task.</summary>
[Trait("Speed", "Slow")]
public sealed class SettingsRaceTests
{
    [Fact]
    public async Task The_list_contains_a_change_that_the_node_has_confirmed()
    {
        await using TestNode node = await TestNode.StartAsync();
        SettingsAdmin admin = new(Get<BrokerPorts>(node), Get<PlanRunner>(node), SettingsOf(node));

        await SetRateAsync(node, 1 << 20);

        V1.ListSettingsResponse listed = admin.List(new V1.ListSettingsRequest { Keys = { OptionCatalog.ReassignmentRate.Key } }).Value;
        Assert.Equal("1048576", Assert.Single(listed.Settings).Value);
    }

    [Fact]
    public async Task An_older_image_does_not_restore_a_value_that_was_changed_back()
    {
        await using TestNode node = await TestNode.StartAsync();
        NodeSettings settings = SettingsOf(node);
        MetadataImage first = await SetRateAsync(node, 1 << 20);
        MetadataImage second = await SetRateAsync(node, 2 << 20);
        MetadataImage third = await SetRateAsync(node, 1 << 20);

        settings.Apply(first);
        settings.Apply(third);
        settings.Apply(second);

        Assert.Equal("1048576", settings.Effective.Values.TextOf(OptionCatalog.ReassignmentRate));
    }

    private static T Get<T>(TestNode node)
        where T : notnull => node.Host.Services.GetRequiredService<T>();

    private static NodeSettings SettingsOf(TestNode node) => new(Get<ServerOptions>(node), NullLoggerFactory.Instance);

    private static async Task<MetadataImage> SetRateAsync(TestNode node, long bytesPerSecond)
    {
        BrokerPorts broker = Get<BrokerPorts>(node);
        Assert.Null(await broker.IfOpen!.Cluster!.SetReassignmentRateAsync(bytesPerSecond, CancellationToken.None));
        return broker.Image;
    }
}
