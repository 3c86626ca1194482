using System.Net.Http.Json;
using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;
using GoQueue.Testing;
using Microsoft.AspNetCore.Mvc.Testing;
using Xunit;

// Compiled outside the repository, against the packages. The container-packages test covers what needs a container engine.
public sealed class IntegrationTests
{
    [Fact]
    public async Task The_shop_publishes_through_its_outbox_to_a_test_broker()
    {
        await using TestBroker broker = await TestBroker.StartAsync();
        await using WebApplicationFactory<Shop.Api.ShopDb> factory = new();
        using HttpClient http = factory.WithWebHostBuilder(broker.ConfigureWebHost).CreateClient();

        (await http.PostAsJsonAsync("/orders", new { customer = "ann", amount = 12 })).EnsureSuccessStatusCode();

        using CancellationTokenSource deadline = new(TimeSpan.FromMinutes(1));
        await using var reader = broker.Client.CreateConsumer(new() { Topic = "shop-orders" });
        Assert.Equal("ann", (await reader.ReadAsync(deadline.Token).FirstAsync()).KeyText);
    }

    [Fact]
    public void An_Aspire_resource_has_an_image_a_connection_string_and_a_health_check()
    {
        GoQueueResource broker = DistributedApplication.CreateBuilder().AddGoQueue("broker").Resource;

        Assert.True(broker.TryGetContainerImageName(out string? image));
        bool isRelease = Environment.GetEnvironmentVariable("GOQUEUE_PACKAGES") is not null; // its packages name the image of the release
        Assert.Equal((isRelease ? Environment.GetEnvironmentVariable("GOQUEUE_IMAGE") : null) ?? "goqueue:latest", image);
        Assert.Equal(
            "Address={broker.bindings.grpc.host}:{broker.bindings.grpc.port};DirectConnection=true;Http={broker.bindings.http.url}",
            broker.ConnectionStringExpression.ValueExpression
        );
        Assert.Equal(
            ["Address", "Host", "Port", "Uri"],
            ((IResourceWithConnectionString)broker).GetConnectionProperties().Select(property => property.Key).Order()
        );
        Assert.Single(broker.Annotations.OfType<HealthCheckAnnotation>());
    }
}
