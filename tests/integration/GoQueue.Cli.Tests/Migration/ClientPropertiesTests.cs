using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Import;
using GoQueue.Testing;
using Org.BouncyCastle.Security;

namespace GoQueue.Cli.Tests.Migration;

public sealed class ClientPropertiesTests
{
    private const string Module = "org.apache.kafka.common.security.scram.ScramLoginModule required";

    private readonly List<string> notices = [];

    [Theory]
    [InlineData($"sasl.jaas.config={Module} username=\"ada\" password=\"a b;=c\";", "a b;=c")]
    [InlineData($"! note \\\r\n sasl.jaas.config : {Module} \\\r\n  password='s' \\\r\n\tusername = ada ;\r\n", "s")]
    [InlineData($"""sasl.jaas.config {Module} username\="ada" password\="\u00e9\\"\\\\";""", "é\"\\")]
    [InlineData("sasl.password=a\\nb\\\nsasl.username=ada", "a\\nb\\")]
    public void Credentials_are_read_in_their_usual_spellings(string text, string password) =>
        Assert.Equal(new() { ["sasl.username"] = "ada", ["sasl.password"] = password }, Read(text));

    [Theory]
    [InlineData($"sasl.jaas.config={Module} password=\"SECRET;")]
    [InlineData($"sasl.jaas.config={Module} password=\"${{file:SECRET}}\";")]
    [InlineData("sasl.jaas.config=software.amazon.msk.auth.iam.IAMLoginModule required key=SECRET;")]
    [InlineData("sasl.pasword=SECRET")]
    [InlineData("security.protocol=SECRET")]
    [InlineData("SECRET")]
    public void An_error_does_not_quote_the_file(string text) =>
        Assert.DoesNotContain("SECRET", Assert.Throws<CommandFailure>(() => Read(text)).Message, StringComparison.Ordinal);

    [Fact]
    public void Java_only_properties_are_named_and_ignored()
    {
        Assert.Equal(
            "none",
            Assert.Single(Read("key.serializer=a.B\nssl.protocol=TLSv1.3\nSECRET==\nssl.endpoint.identification.algorithm=")).Value
        );
        Assert.Equal(["ignored properties in file: key.serializer, ssl.protocol, (name hidden)"], notices);
    }

    [Theory]
    [Trait("Speed", "Slow")]
    [InlineData("JKS")]
    [InlineData("PKCS12")]
    [InlineData("PEM")]
    public void Stores_become_PEM_settings(string type)
    {
        using TempFolder folder = new();
        using ECDsa key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using X509Certificate2 certificate = new CertificateRequest("CN=ada", key, HashAlgorithmName.SHA256).CreateSelfSigned(
            DateTimeOffset.UnixEpoch,
            DateTimeOffset.UnixEpoch.AddYears(99)
        );
        string path = Path.Combine(folder.Path, "store").Replace('\\', '/');
        if (type == "JKS")
        {
            JksStore store = new();
            store.SetKeyEntry("ada", PrivateKeyFactory.CreateKey(key.ExportPkcs8PrivateKey()), "secret", [new(certificate.RawData)]);
            using FileStream file = File.Create(path);
            store.Save(file, "secret");
        }
        else if (type == "PKCS12")
        {
            File.WriteAllBytes(path, certificate.Export(X509ContentType.Pkcs12, "secret"));
        }
        else
        {
            File.WriteAllText(path, (key.ExportPkcs8PrivateKeyPem() + certificate.ExportCertificatePem()).Replace('\n', ' '));
        }

        Dictionary<string, string> settings = Read(
            $"ssl.keystore.type={type}\nssl.keystore.location={path}\nssl.keystore.password=secret\n"
                + $"ssl.truststore.location={path}\nssl.truststore.password=secret"
        );

        using X509Certificate2 read = X509Certificate2.CreateFromPem(settings["ssl.certificate.pem"], settings["ssl.key.pem"]);
        Assert.Equal(certificate.Thumbprint, read.Thumbprint);
        Assert.Equal(certificate.ExportCertificatePem() + "\n", settings["ssl.ca.pem"]);
    }

    private Dictionary<string, string> Read(string text) => ClientProperties.Read(text, "file", notices.Add);
}
