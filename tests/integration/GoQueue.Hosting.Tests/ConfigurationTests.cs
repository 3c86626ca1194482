using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Options;

namespace GoQueue.Hosting.Tests;

public sealed class ConfigurationTests
{
    [Theory]
    [InlineData("GoQueue:Address", "")]
    [InlineData("GoQueue:Address", "localhost:port")]
    [InlineData("GoQueue:Address", "localhost:1;ApiKey=s3cret")]
    [InlineData("GoQueue:Adress", "localhost:1")]
    [InlineData("GoQueue:ApiKey", "s3cret s3cret")]
    [InlineData("GoQueue:ApiKeyFile", "s3cret")]
    [InlineData("GoQueue:TlsCa", "missing.pem")]
    [InlineData("GoQueue:RequestTimeout", "30")]
    [InlineData("GoQueue:RequestTimeout", "0s")]
    [InlineData("GoQueue:Producer:Acks", "1")]
    [InlineData("GoQueue:Groups:biling", "1")]
    [InlineData("GoQueue:Groups:billing:Concurrency", "0")]
    [InlineData("GoQueue:Groups:billing:MaxAttempts", "many")]
    [InlineData("GoQueue:Groups:billing:DeadLetterTopic", "failed")]
    [InlineData("ConnectionStrings:goqueue", "Address=localhost:1;Password=s3cret")]
    [InlineData("ConnectionStrings:goqueue", "Address=localhost:1,ApiKey=s3cret")]
    [InlineData("ConnectionStrings:goqueue", "Address=localhost:1;ApiKey='s3cret")]
    public async Task Invalid_configuration_fails_at_startup_and_names_the_key(string key, string value)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration.AddCommandLine(["GoQueue:Address=localhost:1", $"{key}={value}"]);
        builder.Services.AddGoQueue().AddGroup("orders", "billing");
        using IHost host = builder.Build();

        OptionsValidationException failure = await Assert.ThrowsAsync<OptionsValidationException>(() => host.StartAsync());

        Assert.Contains(key, failure.Message);
        Assert.DoesNotContain("s3cret", failure.ToString());
    }

    [Theory]
    [InlineData("broker")]
    [InlineData("localhost:2;RequestTimeout=00:00:07")]
    [InlineData(" address = \"localhost:2\" ; request timeout = 7s ;\r\n")]
    public void A_connection_string_or_its_name_overrides_the_section(string connectionString)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration.AddCommandLine([
            "Bus:Address=localhost:1",
            "Bus:ClientId=shop",
            "ConnectionStrings:broker=Address=localhost:2;RequestTimeout=7s",
        ]);
        builder.Services.AddGoQueue(builder.Configuration.GetSection("Bus"));
        builder.Services.AddGoQueue(connectionString);
        using IHost host = builder.Build();

        GoQueueClientOptions options = host.Services.GetRequiredService<GoQueueClientOptions>();

        Assert.Equal(("localhost:2", "shop", 7), (options.Address, options.ClientId, options.RequestTimeout.Seconds));
    }
}
