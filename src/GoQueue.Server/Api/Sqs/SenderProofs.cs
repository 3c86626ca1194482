using System.Security.Cryptography;
using System.Text;
using GoQueue.Server.Configuration.Credentials;
using GoQueue.Sqs.Wire;

namespace GoQueue.Server.Api.Sqs;

/// <summary>Binds the SenderId of a message to its body with an HMAC, so that no publisher can name another user.</summary>
/// <param name="secrets">Null accepts no proof.</param>
internal sealed class SenderProofs(ClusterSecretFile? secrets)
{
    private const int ProofBytes = 15;

    private readonly HmacKey[] keys = [.. secrets?.Current.Select(static secret => new HmacKey(secret.Mac("goqueue sqs sender"u8))) ?? []];

    public string? Create(string user, ReadOnlySpan<byte> body) =>
        keys.Length == 0 || user.Length == 0 ? null : Compute(keys[0], user, body);

    public bool IsValid(string user, ReadOnlySpan<byte> body, string proof)
    {
        foreach (HmacKey key in keys)
        {
            if (CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(Compute(key, user, body)), Encoding.UTF8.GetBytes(proof)))
            {
                return true;
            }
        }

        return false;
    }

    private static string Compute(HmacKey key, string user, ReadOnlySpan<byte> body) =>
        Convert.ToBase64String(key.Compute(Encoding.UTF8.GetBytes($"{user.Length} {user}"), body), 0, ProofBytes);
}
