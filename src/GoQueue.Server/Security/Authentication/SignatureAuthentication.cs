using System.Text;
using GoQueue.Metadata.Access;
using GoQueue.Server.Configuration;
using GoQueue.Server.Configuration.Credentials;
using GoQueue.Server.Runtime;
using GoQueue.Sqs.Wire;

namespace GoQueue.Server.Security.Authentication;

/// <summary>
/// Verifies AWS signatures against API keys. A signature needs the secret itself, and the metadata has only a hash. The AWS secret of a
/// key is therefore derived from its id and salt under <c>sqs.secret-file</c>, which the metadata and backups never contain. Thread-safe.
/// </summary>
internal sealed class SignatureAuthentication(ServerOptions options, IMetadataView metadata)
{
    private const int SecretLength = 40;

    /// <summary>The signing keys of recent valid requests. Deriving one takes five HMACs.</summary>
    private readonly SigningKey?[] cache = new SigningKey?[1024];

    /// <summary>Returns the AWS secret of a key; null if no secret file is configured or the key has no secret.</summary>
    public string? SecretOf(AccessKey key) => options.SqsSecrets is { } file && HasSecret(key) ? Derive(file.Current[0], key) : null;

    /// <summary>Finds the key that a signature names. <see cref="CredentialCheck"/> checks its expiry.</summary>
    /// <exception cref="SqsException">There is no such key.</exception>
    public AccessKey FindKey(Signature signature) =>
        metadata.Image.Access.TryGetKey(signature.AccessKeyId, out AccessKey? key) && HasSecret(key)
            ? key
            : throw new SqsException(
                SqsErrorCode.InvalidClientTokenId,
                "The security token included in the request is invalid: the access key id is unknown to this cluster or was revoked."
            );

    /// <exception cref="SqsException">The signature is wrong.</exception>
    public void Verify(Signature signature, AccessKey key, ReadOnlySpan<byte> body)
    {
        if (
            Matches(signature, key, signature.BuildStringToSign(body))
            || (signature.HasRepeatedSlashes && Matches(signature, key, signature.BuildStringToSign(body, mergesSlashes: true)))
        )
        {
            return;
        }

        throw new SqsException(
            SqsErrorCode.SignatureDoesNotMatch,
            "The request signature we calculated does not match the signature you provided. "
                + "Check your AWS Secret Access Key, and that all nodes have the same sqs.secret-file. "
                + $"The request arrived with the Host header '{signature.Host}'; a proxy must not change the host, the port or the path."
        );
    }

    private static bool HasSecret(AccessKey key) => key is { Password: null, Certificate.Length: 0 };

    private static string Derive(ClusterSecret secret, AccessKey key) =>
        Convert.ToHexStringLower(secret.Mac([.. "goqueue sqs secret "u8, .. Encoding.ASCII.GetBytes(key.Id), .. key.Salt]))[..SecretLength];

    private bool Matches(Signature signature, AccessKey key, byte[] signed)
    {
        ref SigningKey? slot = ref cache[(uint)HashCode.Combine(key.Id, signature.Scope) % cache.Length];
        if (slot is { } known && known.Salt == key.Salt && known.Scope == signature.Scope && signature.Matches(known.Key, signed))
        {
            return true;
        }

        foreach (ClusterSecret secret in options.SqsSecrets?.Current ?? [])
        {
            HmacKey derived = signature.DeriveSigningKey(Derive(secret, key));
            if (signature.Matches(derived, signed))
            {
                slot = new SigningKey(key.Salt, signature.Scope, derived);
                return true;
            }
        }

        return false;
    }

    /// <param name="Salt">Identifies the API key by reference.</param>
    private sealed record SigningKey(byte[] Salt, string Scope, HmacKey Key);
}
