using System.Collections.Frozen;
using System.Text.Json;
using Microsoft.IdentityModel.Tokens;

namespace GoQueue.Server.Security.Authentication;

/// <summary>An immutable snapshot of the issuer's JSON Web Key Set.</summary>
internal sealed class SigningKeySet
{
    public static readonly SigningKeySet Empty = new([], null);

    private readonly FrozenSet<string> thumbprints;

    private SigningKeySet(IReadOnlyList<SecurityKey> keys, string? discoveredIssuer)
    {
        Keys = keys;
        DiscoveredIssuer = discoveredIssuer;
        thumbprints = keys.Select(ThumbprintOf).ToFrozenSet(StringComparer.Ordinal);
    }

    public IReadOnlyList<SecurityKey> Keys { get; }

    /// <summary>The issuer as its discovery document spells it, for example with a trailing slash; null without discovery.</summary>
    public string? DiscoveredIssuer { get; }

    /// <summary>An empty <c>keys</c> array is valid and withdraws every key. Other JSON, such as an error response, is invalid.</summary>
    /// <exception cref="JsonException">The text is not a key set.</exception>
    public static SigningKeySet Parse(string json, string? discoveredIssuer)
    {
        JsonElement root = JsonElement.Parse(json);
        return
            root.ValueKind == JsonValueKind.Object
            && root.TryGetProperty("keys", out JsonElement keys)
            && keys.ValueKind == JsonValueKind.Array
            ? new SigningKeySet([.. new JsonWebKeySet(json).GetSigningKeys()], discoveredIssuer)
            : throw new JsonException("the document is not a JSON Web Key Set: it has no 'keys' array");
    }

    /// <summary>Identifies a key by its public parameters (RFC 7638), because an issuer can reuse or omit the key id.</summary>
    public static string ThumbprintOf(SecurityKey key) =>
        key.CanComputeJwkThumbprint() ? Convert.ToBase64String(key.ComputeJwkThumbprint()) : key.KeyId ?? string.Empty;

    public bool Contains(string thumbprint) => thumbprints.Contains(thumbprint);

    public bool IsSameAs(SigningKeySet other) => DiscoveredIssuer == other.DiscoveredIssuer && thumbprints.SetEquals(other.thumbprints);
}
