using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using GoQueue.Testing;

namespace GoQueue.Server.Tests.Access;

/// <summary>A token issuer that publishes one signing key in a file.</summary>
internal sealed class TestIssuer : IDisposable
{
    private readonly TempFolder folder = new();
    private ECDsa key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
    private string keyId = "first";

    public TestIssuer() => Publish();

    public string Name { get; set; } = "https://issuer.invalid";

    public string KeysFile => Path.Combine(folder.Path, "keys.json");

    public string[] Settings => [$"auth.jwt-issuer={Name}", $"auth.jwt-keys={KeysFile}", "auth.jwt-clock-skew=0s", "kafka-port=0"];

    /// <summary>Replaces the signing key, which withdraws the previous one.</summary>
    public void RollOver(string newKeyId)
    {
        key.Dispose();
        (key, keyId) = (ECDsa.Create(ECCurve.NamedCurves.nistP256), newKeyId);
        Publish();
    }

    public void Publish()
    {
        ECPoint point = key.ExportParameters(includePrivateParameters: false).Q;
        object jwk = new
        {
            kty = "EC",
            crv = "P-256",
            kid = keyId,
            x = Base64Url.EncodeToString(point.X),
            y = Base64Url.EncodeToString(point.Y),
        };
        File.WriteAllText(KeysFile + ".tmp", JsonSerializer.Serialize(new { keys = new[] { jwk } }), Encoding.UTF8); // with a BOM
        File.Move(KeysFile + ".tmp", KeysFile, overwrite: true);
    }

    public string Token(string claims = """{"sub":"ada","roles":["admin"]}""", int seconds = 3600, string header = "")
    {
        JsonNode payload = JsonNode.Parse(claims)!;
        (payload["iss"], payload["exp"]) = (Name, DateTimeOffset.UtcNow.ToUnixTimeSeconds() + seconds);
        if (payload["client_id"] is null)
        {
            payload["aud"] = "goqueue";
        }

        string signed = $"{Encode($$"""{"alg":"ES256",{{header}}"kid":"{{keyId}}"}""")}.{Encode(payload.ToJsonString())}";
        return $"{signed}.{Base64Url.EncodeToString(key.SignData(Encoding.ASCII.GetBytes(signed), HashAlgorithmName.SHA256))}";
    }

    public void Dispose()
    {
        key.Dispose();
        folder.Dispose();
    }

    private static string Encode(string json) => Base64Url.EncodeToString(Encoding.UTF8.GetBytes(json));
}
