using System.Net;
using System.Net.Http.Headers;
using System.Net.Security;
using System.Net.Sockets;
using System.Runtime.Versioning;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using GoQueue.Certificates;
using GoQueue.Server.Configuration;
using GoQueue.Server.Configuration.Credentials;
using GoQueue.Server.Tests.Fixtures;
using GoQueue.Server.Tests.Peers;
using GoQueue.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace GoQueue.Server.Tests.Tls;

/// <summary>The listeners for clients, from outside.</summary>
public sealed class ListenerTlsTests : IDisposable
{
    private readonly TempFolder folder = new();
    private readonly TestAuthority authority;
    private readonly string certificate;
    private readonly string key;

    public ListenerTlsTests()
    {
        authority = new TestAuthority(folder.Path);
        (certificate, key) = authority.Write("server");
    }

    private string[] Secured => [$"tls.certificate={certificate}", $"tls.key={key}"];

    public void Dispose()
    {
        authority.Dispose();
        folder.Dispose();
    }

    [LinuxFact("TLS 1.3 from OpenSSL")]
    public async Task Every_listener_speaks_tls_in_both_versions_and_the_callers_version_of_http()
    {
        await using TestNode node = await TestNode.StartAsync(Secured);
        foreach (SslProtocols version in new[] { SslProtocols.Tls12, SslProtocols.Tls13 })
        {
            using HttpClient client = Client(version);
            foreach (Version http in new[] { HttpVersion.Version11, HttpVersion.Version20 })
            {
                Assert.Contains(
                    "\"tls\":",
                    await GetAsync(client, $"https://{node.Host.Addresses.Http}/health", http),
                    StringComparison.Ordinal
                );
                Assert.Contains(
                    "goqueue_tls_certificate_expiration_timestamp_seconds{section=\"tls\"}",
                    await GetAsync(client, $"https://{node.Host.Addresses.Metrics}/metrics", http),
                    StringComparison.Ordinal
                );
            }

            using HttpResponseMessage answer = await client.SendAsync(HealthCall(node, "https"));
            await answer.Content.ReadAsByteArrayAsync();
            Assert.Equal("0", answer.TrailingHeaders.GetValues("grpc-status").Single());
        }
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Callers_without_tls_are_told_to_use_it()
    {
        await using TestNode node = await TestNode.StartAsync(Secured);
        foreach (IPEndPoint listener in new[] { node.Host.Addresses.Http, node.Host.Addresses.Metrics })
        {
            string refusal = await SayAsync(listener, "GET /health HTTP/1.1\r\nhost: localhost\r\nconnection: close\r\n\r\n");
            Assert.StartsWith("HTTP/1.1 400", refusal, StringComparison.Ordinal);
            Assert.Contains("use https://", refusal, StringComparison.Ordinal);
        }

        using HttpClient plain = new();
        using HttpResponseMessage answer = await plain.SendAsync(HealthCall(node, "http"));
        Assert.Contains("use https://", answer.Headers.GetValues("grpc-message").Single(), StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Each_listener_can_have_a_certificate_of_its_own_or_none()
    {
        (string other, string otherKey) = authority.Write("other");
        await using TestNode node = await TestNode.StartAsync([
            .. Secured,
            $"grpc-tls.certificate={other}",
            $"grpc-tls.key={otherKey}",
            "metrics-tls.certificate=none",
        ]);
        Assert.Equal("CN=server", (await ShownByAsync(node.Host.Addresses.Http)).Subject);
        Assert.Equal("CN=other", (await ShownByAsync(node.Host.Addresses.Grpc)).Subject);
        using HttpClient plain = new();
        Assert.Contains(
            "{section=\"grpc-tls\"}",
            await plain.GetStringAsync(new Uri($"http://{node.Host.Addresses.Metrics}/metrics")),
            StringComparison.Ordinal
        );
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_new_certificate_is_taken_up_and_a_broken_one_changes_nothing_and_is_told()
    {
        await using TestNode node = await TestNode.StartAsync(Secured);
        CertificateSource source = Assert.Single(node.Host.Services.GetRequiredService<ServerOptions>().Tls.Sources);
        using HttpClient client = Client(SslProtocols.None);
        RecordedLog log = new();

        (string renewed, string renewedKey) = authority.Write("renewed");
        File.Move(renewed, certificate, overwrite: true);
        LookTwice(source, log);
        Assert.Contains("does not match the certificate", source.Problem, StringComparison.Ordinal);
        Assert.Equal("CN=server", (await ShownByAsync(node.Host.Addresses.Http)).Subject);
        Assert.Contains(
            "cannot be used, and the certificate in use expires",
            await GetAsync(client, $"https://{node.Host.Addresses.Http}/health", HttpVersion.Version11),
            StringComparison.Ordinal
        );
        Assert.Contains(
            "goqueue_tls_certificate_refused{section=\"tls\"} 1",
            await GetAsync(client, $"https://{node.Host.Addresses.Metrics}/metrics", HttpVersion.Version11),
            StringComparison.Ordinal
        );

        File.Move(renewedKey, key, overwrite: true);
        LookTwice(source, log);
        Assert.Null(source.Problem);
        Assert.Equal("CN=renewed", (await ShownByAsync(node.Host.Addresses.Http)).Subject);

        (string expired, string expiredKey) = authority.Write("expired", TimeSpan.FromDays(3), TimeSpan.FromDays(2));
        File.Move(expired, certificate, overwrite: true);
        File.Move(expiredKey, key, overwrite: true);
        LookTwice(source, log);
        Assert.Contains("expired", source.Problem, StringComparison.Ordinal);
        Assert.Equal("CN=renewed", (await ShownByAsync(node.Host.Addresses.Http)).Subject);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Clients_are_let_in_by_their_certificate_or_optionally_without()
    {
        using TestAuthority clients = new(folder.Path, "clients");
        (string own, string ownKey) = clients.Write("app", default, null, CertificateUse.Client);
        using X509Certificate2 good = X509Certificate2.CreateFromPemFile(own, ownKey);
        using X509Certificate2 foreign = X509Certificate2.CreateFromPemFile(certificate, key);
        foreach (bool isRequired in new[] { false, true })
        {
            await using TestNode node = await TestNode.StartAsync([
                .. Secured,
                $"tls.client-ca={clients.File}",
                $"tls.client-certificates={(isRequired ? "required" : "optional")}",
            ]);
            string topics = $"https://{node.Host.Addresses.Http}/v1/topics";
            string metrics = $"https://{node.Host.Addresses.Metrics}/metrics";
            string call = $"https://{node.Host.Addresses.Grpc}/goqueue.v1.GoQueue/ListTopics";
            foreach (string address in new[] { topics, metrics, call })
            {
                Assert.Null(await RefusalAsync(address, good));
                Assert.Contains("does not chain to a trusted CA", await RefusalAsync(address, foreign), StringComparison.Ordinal);
                Assert.Equal(
                    isRequired,
                    (await RefusalAsync(address, null))?.Contains("no certificate was presented", StringComparison.Ordinal) ?? false
                );
            }

            // what watches a node often has no certificate
            Assert.Null(await RefusalAsync($"https://{node.Host.Addresses.Http}/health", foreign));
        }
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_handshake_that_does_not_go_on_is_cut_after_the_header_timeout()
    {
        await using TestNode node = await TestNode.StartAsync([.. Secured, "http.header-timeout=1s", "http.idle-timeout=1h"]);
        foreach (string beginning in new[] { "", "\x16", "\x16\x03\x01\x02" })
        {
            Assert.Empty(await SayAsync(node.Host.Addresses.Http, beginning).WaitAsync(TimeSpan.FromSeconds(30)));
        }
    }

    [UnixFact("Unix file modes")]
    [SupportedOSPlatform("linux")]
    [Trait("Speed", "Slow")]
    public async Task A_key_that_everybody_can_read_is_told()
    {
        await using TestNode node = await TestNode.StartAsync(Secured);
        using HttpClient client = Client(SslProtocols.None);
        string health = $"https://{node.Host.Addresses.Http}/health";
        File.SetUnixFileMode(key, UnixFileMode.UserRead | UnixFileMode.OtherRead);
        Assert.Contains($"chmod o-r {key}", await GetAsync(client, health, HttpVersion.Version11), StringComparison.Ordinal);
        File.SetUnixFileMode(key, UnixFileMode.UserRead);
        Assert.DoesNotContain("chmod", await GetAsync(client, health, HttpVersion.Version11), StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task Connections_beyond_the_limit_are_told_why_over_tls_too()
    {
        await using TestNode node = await TestNode.StartAsync([.. Secured, "http.max-connections=1"]);
        using TcpClient held = new();
        await held.ConnectAsync(node.Host.Addresses.Http);
        await using SslStream first = new(held.GetStream());
        await first.AuthenticateAsClientAsync(Trusting(SslProtocols.None));
        using HttpClient client = Client(SslProtocols.None);
        using HttpResponseMessage refusal = await client.GetAsync(new Uri($"https://{node.Host.Addresses.Http}/health"));
        Assert.Equal(HttpStatusCode.ServiceUnavailable, refusal.StatusCode);
        Assert.Contains("1 open connections", await refusal.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public void What_is_wrong_with_the_options_is_said_at_once()
    {
        string missing = Path.Combine(folder.Path, "missing.pem");
        IReadOnlyList<string> problems = Problems(
            "tls.key=" + key,
            "http-tls.certificate=" + missing,
            "grpc-tls.password-file=" + key,
            "tls.client-certificates=required"
        );
        Assert.Equal(4, problems.Count);
        Assert.Contains(problems, problem => problem.StartsWith("tls.key", StringComparison.Ordinal));
        Assert.Contains(problems, problem =>
            problem.StartsWith("http-tls (flag --set http-tls.certificate)", StringComparison.Ordinal)
            && problem.Contains("does not exist", StringComparison.Ordinal)
        );
        Assert.Contains(problems, problem => problem.StartsWith("grpc-tls.password-file", StringComparison.Ordinal));
        Assert.Contains(problems, problem => problem.StartsWith("tls.client-certificates", StringComparison.Ordinal));
        Assert.Contains(
            "client certificates require TLS",
            Assert.Single(Problems("tls.client-ca=" + authority.File)),
            StringComparison.Ordinal
        );
        Assert.Empty(Problems(Secured));
    }

    private static HttpRequestMessage HealthCall(TestNode node, string scheme) =>
        new(HttpMethod.Post, $"{scheme}://{node.Host.Addresses.Grpc}/grpc.health.v1.Health/Check")
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = new ByteArrayContent(new byte[5]) { Headers = { ContentType = new MediaTypeHeaderValue("application/grpc") } },
        };

    private static IReadOnlyList<string> Problems(params string[] settings) =>
        ConfigurationLoader
            .Load(
                [.. settings.SelectMany(static setting => new[] { "--set", setting })],
                new Dictionary<string, string>(StringComparer.Ordinal)
            )
            .Problems;

    /// <summary>A change counts once two looks have found the same.</summary>
    private static void LookTwice(CertificateSource source, RecordedLog log)
    {
        source.Reload(log);
        source.Reload(log);
    }

    private HttpClient Client(SslProtocols version) => new(new SocketsHttpHandler { SslOptions = Trusting(version) });

    private SslClientAuthenticationOptions Trusting(SslProtocols version) =>
        new()
        {
            TargetHost = "localhost",
            EnabledSslProtocols = version,
            CertificateChainPolicy = Authorities.Read(StoredFile.Read(authority.File)).Policy([]),
        };

    private static async Task<string> GetAsync(HttpClient client, string address, Version http)
    {
        using HttpRequestMessage request = new(HttpMethod.Get, address)
        {
            Version = http,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };
        using HttpResponseMessage answer = await client.SendAsync(request);
        Assert.Equal(http, answer.Version);
        return await answer.Content.ReadAsStringAsync();
    }

    private async Task<X509Certificate2> ShownByAsync(IPEndPoint listener)
    {
        using TcpClient tcp = new();
        await tcp.ConnectAsync(listener);
        await using SslStream stream = new(tcp.GetStream());
        SslClientAuthenticationOptions options = Trusting(SslProtocols.None);
        options.ApplicationProtocols = [SslApplicationProtocol.Http2];
        await stream.AuthenticateAsClientAsync(options);
        return X509CertificateLoader.LoadCertificate(stream.RemoteCertificate!.GetRawCertData());
    }

    /// <summary>What a request over HTTP/2 is refused with; null when it is answered.</summary>
    private async Task<string?> RefusalAsync(string address, X509Certificate2? shown)
    {
        SslClientAuthenticationOptions options = Trusting(SslProtocols.None);
        options.ClientCertificateContext = shown is null ? null : SslStreamCertificateContext.Create(shown, null, offline: true);
        using HttpClient client = new(new SocketsHttpHandler { SslOptions = options });
        bool isCall = address.Contains("goqueue.v1", StringComparison.Ordinal);
        using HttpRequestMessage request = new(isCall ? HttpMethod.Post : HttpMethod.Get, address)
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };
        request.Content = isCall
            ? new ByteArrayContent(new byte[5]) { Headers = { ContentType = new MediaTypeHeaderValue("application/grpc") } }
            : null;
        using HttpResponseMessage answer = await client.SendAsync(request);
        string text = await answer.Content.ReadAsStringAsync();
        if (!isCall)
        {
            Assert.Equal(answer.IsSuccessStatusCode ? HttpStatusCode.OK : HttpStatusCode.Unauthorized, answer.StatusCode);
            return answer.IsSuccessStatusCode ? null : text;
        }

        return answer.Headers.TryGetValues("grpc-status", out IEnumerable<string>? status) && status.Single() == "16"
            ? answer.Headers.GetValues("grpc-message").Single()
            : null;
    }

    private static async Task<string> SayAsync(IPEndPoint listener, string text)
    {
        using TcpClient tcp = new();
        await tcp.ConnectAsync(listener);
        await tcp.GetStream().WriteAsync(Encoding.Latin1.GetBytes(text));
        using MemoryStream answer = new();
        try
        {
            await tcp.GetStream().CopyToAsync(answer);
        }
        catch (IOException)
        {
            // Reset: the server has hung up.
        }

        return Encoding.Latin1.GetString(answer.ToArray());
    }
}
