using System.Buffers.Text;
using System.Security.Cryptography;
using GoQueue.Core;
using GoQueue.Metadata.Access;

namespace GoQueue.Server.Security.Authentication;

/// <summary>A plaintext API key: <c>gqk_ID_SECRET</c>. It is shown only once, and <see cref="ToString"/> omits the secret.</summary>
internal sealed class ApiKey
{
    public const string Prefix = "gqk_";

    private const int SecretBytes = 32;
    private const string IdCharacters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789";

    private readonly byte[] secret;

    private ApiKey(string id, byte[] secret)
    {
        Id = id;
        this.secret = secret;
    }

    /// <summary>The public part.</summary>
    public string Id { get; }

    /// <summary>Returns the full key, including the secret, for its owner.</summary>
    public string Reveal() => $"{Prefix}{Id}_{Base64Url.EncodeToString(secret)}";

    public override string ToString() => $"{Prefix}{Id}_...";

    public static ApiKey Generate() =>
        new(RandomNumberGenerator.GetString(IdCharacters, AccessKey.IdLength), RandomNumberGenerator.GetBytes(SecretBytes));

    /// <summary>Parses exactly the format that <see cref="Reveal"/> produces.</summary>
    public static bool TryParse(ReadOnlySpan<char> text, out ApiKey? key)
    {
        key = null;
        int idEnd = Prefix.Length + AccessKey.IdLength;
        if (
            text.Length != idEnd + 1 + Base64Url.GetEncodedLength(SecretBytes)
            || !text.StartsWith(Prefix, StringComparison.Ordinal)
            || text[idEnd] != '_'
        )
        {
            return false;
        }

        byte[] secret = new byte[SecretBytes];
        if (!Base64Url.TryDecodeFromChars(text[(idEnd + 1)..], secret, out int written) || written != SecretBytes)
        {
            return false;
        }

        key = new ApiKey(text[Prefix.Length..idEnd].ToString(), secret);
        return true;
    }

    /// <summary>Returns the hashed form that the cluster stores.</summary>
    public AccessKey ToStored(string user, IEnumerable<string> roles, string tenant, UnixMillis created, UnixMillis expires)
    {
        byte[] salt = RandomNumberGenerator.GetBytes(AccessKey.SaltLength);
        return new AccessKey
        {
            Id = Id,
            User = user,
            Roles = [.. roles.Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)],
            Tenant = tenant,
            Created = created,
            Expires = expires,
            Salt = salt,
            Hash = Hash(salt),
            Scram = ScramSecret.Derive(user, Reveal()),
        };
    }

    /// <summary>Compares with a stored key in constant time.</summary>
    public bool Matches(AccessKey stored) => CryptographicOperations.FixedTimeEquals(Hash(stored.Salt), stored.Hash);

    private byte[] Hash(ReadOnlySpan<byte> salt)
    {
        Span<byte> salted = stackalloc byte[AccessKey.SaltLength + SecretBytes];
        salt.CopyTo(salted);
        secret.CopyTo(salted[AccessKey.SaltLength..]);
        return SHA256.HashData(salted);
    }
}
