using System.Text.Json;
using GoQueue.Server.Configuration;

namespace GoQueue.Server.Security.Authentication;

/// <summary>Reads the issuer's signing keys from a file, from a URL, or through OpenID Connect discovery.</summary>
internal sealed class SigningKeySource(TokenOptions options) : IDisposable
{
    private const int MaxDocumentBytes = 10 << 20;

    private readonly HttpClient http = new(new SocketsHttpHandler { PooledConnectionLifetime = TimeSpan.FromMinutes(5) })
    {
        Timeout = TimeSpan.FromSeconds(10),
        MaxResponseContentBufferSize = MaxDocumentBytes,
        DefaultRequestHeaders = { UserAgent = { new("goqueue-server", null) } }, // web application firewalls block requests without one
    };

    /// <summary>The file or URL that is read first.</summary>
    public string Location { get; } = options.Keys ?? $"{options.Issuer.TrimEnd('/')}/.well-known/openid-configuration";

    /// <summary>Throws if the keys cannot be read; the exception message names the cause.</summary>
    public async Task<SigningKeySet> ReadAsync(CancellationToken cancellationToken)
    {
        if (options.Keys is not null)
        {
            string json = Location.Contains("://", StringComparison.Ordinal)
                ? await DownloadAsync(Location, cancellationToken)
                : await File.ReadAllTextAsync(Location, cancellationToken);
            return SigningKeySet.Parse(json, discoveredIssuer: null);
        }

        JsonElement discovery = JsonElement.Parse(await DownloadAsync(Location, cancellationToken));
        string address = TextOf(discovery, "jwks_uri") ?? throw new JsonException("the discovery document has no 'jwks_uri'");
        return SigningKeySet.Parse(await DownloadAsync(address, cancellationToken), TextOf(discovery, "issuer"));
    }

    public void Dispose() => http.Dispose();

    private Task<string> DownloadAsync(string address, CancellationToken cancellationToken) =>
        Uri.TryCreate(address, UriKind.Absolute, out Uri? uri) && (uri.Scheme == Uri.UriSchemeHttps || uri.IsLoopback)
            ? http.GetStringAsync(uri, cancellationToken)
            : throw new IOException($"'{address}' is not an https URL");

    private static string? TextOf(JsonElement document, string name) =>
        document.ValueKind == JsonValueKind.Object && document.TryGetProperty(name, out JsonElement value) ? value.GetString() : null;
}
