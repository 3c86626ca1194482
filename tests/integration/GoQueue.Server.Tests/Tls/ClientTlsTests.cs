using System.Security.Cryptography.X509Certificates;
using GoQueue.Certificates;
using GoQueue.Client;
using GoQueue.Core;
using GoQueue.Server.Api.Cluster;
using GoQueue.Server.Tests.Fixtures;
using GoQueue.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace GoQueue.Server.Tests.Tls;

/// <summary>The .NET client and a node with TLS, and what its user is told when they do not fit.</summary>
public sealed class ClientTlsTests : IDisposable
{
    private readonly TempFolder folder = new();
    private readonly TestAuthority authority;

    public ClientTlsTests()
    {
        authority = new TestAuthority(folder.Path);
    }

    public void Dispose()
    {
        authority.Dispose();
        folder.Dispose();
    }

    /// <summary>The client is given one name and goes to the address that the node advertises: TLS has to go with it.</summary>
    [Fact]
    public async Task Messages_go_there_and_back_by_tls_also_to_addresses_that_were_learned()
    {
        (string certificate, string key) = authority.Write("app", default, null, CertificateUse.Client);
        await using TestNode node = await StartAsync(
            authority.Write("server"),
            $"tls.client-ca={authority.File}",
            "tls.client-certificates=required"
        );
        await using GoQueueClient client = Connect(
            node,
            "https://localhost",
            new TlsFiles
            {
                Authority = authority.File,
                Certificate = certificate,
                Key = key,
            }
        );
        await client.Admin.CreateTopicAsync("orders", partitions: 2);
        await using (GoQueueProducer producer = client.CreateProducer())
        {
            await Task.WhenAll(
                Enumerable
                    .Range(0, 500)
                    .Select(i => producer.SendAsync("orders", ProducerMessage.OfText($"key-{i}", new string('x', 1000))).AsTask())
            );
        }

        int read = 0;
        await using GoQueueConsumer consumer = client.CreateConsumer(new ConsumerOptions { Topic = "orders" });
        await foreach (ConsumedMessage _ in consumer.ReadAsync())
        {
            if (++read == 500)
            {
                break;
            }
        }
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task What_does_not_fit_is_named_with_what_to_do()
    {
        await using TestNode secured = await StartAsync(
            authority.Write("server"),
            $"tls.client-ca={authority.File}",
            "tls.client-certificates=required"
        );
        TlsFiles trusting = new() { Authority = authority.File };
        using TestAuthority stranger = new(folder.Path, "stranger");
        Assert.Contains(
            "does not chain to a trusted CA; it was issued by 'CN=ca'",
            await RefusalAsync(secured, "https://localhost", new TlsFiles { Authority = stranger.File }),
            StringComparison.Ordinal
        );
        Assert.Contains("requires TLS; use https://", await RefusalAsync(secured, "http://localhost", null), StringComparison.Ordinal);
        Assert.Contains(
            "no certificate was presented",
            await RefusalAsync(secured, "https://localhost", trusting),
            StringComparison.Ordinal
        );

        await using TestNode nameless = await StartAsync(Nameless("elsewhere.example"));
        Assert.Contains("is for elsewhere.example", await RefusalAsync(nameless, "https://localhost", trusting), StringComparison.Ordinal);
        await using TestNode expired = await StartAsync(authority.Write("old", TimeSpan.FromDays(3), TimeSpan.FromDays(1)));
        Assert.Contains("expired at", await RefusalAsync(expired, "https://localhost", trusting), StringComparison.Ordinal);
        ClusterAdmin admin = expired.Host.Services.GetRequiredService<ClusterAdmin>();
        Assert.Contains(
            (await admin.GetHealthAsync(new(), new Microsoft.AspNetCore.Http.DefaultHttpContext(), default)).Value.Problems,
            static problem => problem.Contains("the tls certificate expired at", StringComparison.Ordinal)
        );
        await using TestNode plain = await TestNode.StartAsync();
        Assert.Contains(
            "did not respond with TLS: use http://",
            await RefusalAsync(plain, "https://localhost", trusting),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Files_that_cannot_be_used_are_refused_before_anything_is_sent()
    {
        (string certificate, _) = authority.Write("one");
        (_, string key) = authority.Write("two");
        Assert.Contains(
            "does not match the certificate",
            Mistake("https://localhost", new TlsFiles { Certificate = certificate, Key = key }),
            StringComparison.Ordinal
        );
        Assert.Contains(
            "does not exist",
            Mistake("https://localhost", new TlsFiles { Authority = "nowhere.pem" }),
            StringComparison.Ordinal
        );
        Assert.Contains(
            "was given without a certificate",
            Mistake("https://localhost", new TlsFiles { Key = key }),
            StringComparison.Ordinal
        );
        Assert.Contains("use https://", Mistake("localhost", new TlsFiles { Authority = authority.File }), StringComparison.Ordinal);
    }

    private static string Mistake(string address, TlsFiles files) =>
        Assert
            .Throws<ArgumentException>(() => GoQueueClient.Connect(new GoQueueClientOptions { Address = address, TlsFiles = files }))
            .Message;

    private static Task<TestNode> StartAsync((string Certificate, string Key) files, params string[] settings) =>
        TestNode.StartAsync([$"tls.certificate={files.Certificate}", $"tls.key={files.Key}", .. settings]);

    private static GoQueueClient Connect(TestNode node, string host, TlsFiles? files) =>
        GoQueueClient.Connect(new GoQueueClientOptions { Address = $"{host}:{node.Host.Addresses.Grpc.Port}", TlsFiles = files });

    private static async Task<string> RefusalAsync(TestNode node, string host, TlsFiles? files)
    {
        await using GoQueueClient client = Connect(node, host, files);
        GoQueueException refusal = await Assert.ThrowsAsync<GoQueueException>(() => client.Admin.ListTopicsAsync());
        Assert.Contains(refusal.Code, (ErrorCode[])[ErrorCode.Unreachable, ErrorCode.Unauthenticated, ErrorCode.MalformedRequest]);
        return refusal.Detail;
    }

    private (string Certificate, string Key) Nameless(string host)
    {
        using X509Certificate2 issued = CertificateMaker.Issue(
            authority.Certificate,
            "nameless",
            [host],
            [CertificateUse.Server],
            DateTimeOffset.UtcNow,
            TimeSpan.FromDays(1)
        );
        (string Certificate, string Key) files = (Path.Combine(folder.Path, "nameless.pem"), Path.Combine(folder.Path, "nameless.key"));
        File.WriteAllText(files.Certificate, issued.ExportCertificatePem());
        File.WriteAllText(files.Key, issued.GetECDsaPrivateKey()!.ExportPkcs8PrivateKeyPem());
        return files;
    }
}
