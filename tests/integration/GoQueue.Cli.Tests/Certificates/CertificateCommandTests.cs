using System.Runtime.Versioning;
using System.Security.Cryptography.X509Certificates;
using GoQueue.Certificates;
using GoQueue.Cli.Tests.Running;
using GoQueue.Testing;

namespace GoQueue.Cli.Tests.Certificates;

[SupportedOSPlatform("linux")]
public sealed class CertificateCommandTests : IDisposable
{
    private readonly InProcess cli = new();
    private readonly TempFolder folder = new();

    public void Dispose()
    {
        cli.Dispose();
        folder.Dispose();
    }

    [UnixFact("Unix file modes")]
    public async Task Certificates_are_made_once_and_more_come_from_the_same_authority()
    {
        CommandOutcome made = await CreateAsync("--host", "broker1.example", "--client", "billing");
        Assert.Equal(0, made.Code);
        Assert.Contains("--set tls.certificate=", made.Error, StringComparison.Ordinal);
        Assert.All(Directory.GetFiles(folder.Path, "*.key"), file =>
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(file))
        );
        using X509Certificate2 server = Read("server");
        Assert.True(
            server.MatchesHostname("broker1.example") && server.MatchesHostname("localhost") && server.MatchesHostname("127.0.0.1")
        );
        Assert.Null(FlawOf("ca", "billing", CertificateUse.Client));
        Assert.NotNull(FlawOf("ca", "server", CertificateUse.Client)); // whoever has it cannot pass for a client
        Assert.NotNull(FlawOf("ca", "node", CertificateUse.Client)); // nor can a node
        Assert.NotNull(FlawOf("nodes-ca", "billing", CertificateUse.Client)); // nor a client for a node

        CommandOutcome again = await CreateAsync("--client", "billing");
        Assert.Equal(1, again.Code);
        Assert.Contains("--overwrite", again.Error, StringComparison.Ordinal);
        Assert.Equal(0, (await CreateAsync("--client", "audit")).Code);
        Assert.Equal(server.Thumbprint, Read("server").Thumbprint);
        Assert.Null(FlawOf("ca", "audit", CertificateUse.Client));

        Assert.Equal(0, (await CreateAsync("--overwrite")).Code);
        Assert.NotEqual(server.Thumbprint, Read("server").Thumbprint);
        Assert.Null(FlawOf("ca", "audit", CertificateUse.Client));
    }

    [Theory]
    [InlineData("--host", "broker:9000")]
    [InlineData("--host", "https://broker")]
    [InlineData("--client", "../up")]
    [InlineData("--client", "CA")]
    public async Task Names_that_cannot_be_meant_are_refused(params string[] arguments)
    {
        Assert.Equal(2, (await CreateAsync(arguments)).Code);
        Assert.Empty(Directory.GetFiles(folder.Path));
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public async Task A_context_keeps_where_certificates_are_and_an_address_without_a_scheme_then_means_tls()
    {
        await CreateAsync("--client", "me");
        string ca = Path.Combine(folder.Path, "ca.pem");
        Assert.Equal(
            0,
            (
                await cli.RunAsync(
                    "context",
                    "set",
                    "prod",
                    "--server",
                    "127.0.0.1:1",
                    "--tls-ca",
                    ca,
                    "--tls-cert",
                    Path.Combine(folder.Path, "me.pem"),
                    "--tls-key",
                    Path.Combine(folder.Path, "me.key")
                )
            ).Code
        );
        Assert.Contains("https://127.0.0.1:1", (await cli.RunAsync("topic", "list")).Error, StringComparison.Ordinal);
        CommandOutcome mixed = await cli.RunAsync(
            "topic",
            "list",
            "--tls-cert",
            Path.Combine(folder.Path, "server.pem"),
            "--tls-key",
            Path.Combine(folder.Path, "me.key")
        );
        Assert.Equal(2, mixed.Code);
        Assert.Contains("does not match the certificate", mixed.Error, StringComparison.Ordinal);
        Assert.Equal(0, (await cli.RunAsync("context", "set", "prod", "--default-output", "json")).Code);
        Assert.Contains(ca, (await cli.RunAsync("context", "list", "-o", "json")).Text, StringComparison.Ordinal);
        cli.Variables["GOQUEUE_CLI_TLS_CA"] = "missing.pem";
        Assert.Contains("missing.pem does not exist", (await cli.RunAsync("topic", "list")).Error, StringComparison.Ordinal);
    }

    private Task<CommandOutcome> CreateAsync(params string[] arguments) =>
        cli.RunAsync(["cert", "create", "--out", folder.Path, .. arguments]);

    private X509Certificate2 Read(string name) =>
        X509Certificate2.CreateFromPem(File.ReadAllText(Path.Combine(folder.Path, $"{name}.pem")));

    private string? FlawOf(string authority, string name, CertificateUse use) =>
        Authorities.Read(StoredFile.Read(Path.Combine(folder.Path, $"{authority}.pem"))).FlawOf(Read(name), [], use);
}
