using System.Security.Cryptography;
using System.Text;
using GoQueue.Server.Configuration.Credentials;

namespace GoQueue.Server.Api.Sqs;

/// <summary>Binds the SenderId of a message to its body with an HMAC, so that no publisher can name another user.</summary>
/// <param name="secrets">Null accepts no proof.</param>
internal sealed class SenderProofs(ClusterSecretFile? secrets)
{
    private const int ProofBytes = 15;

    public string? Create(string user, ReadOnlySpan<byte> body) => secrets is null ? null : Compute(secrets.Current[0], user, body);

    public bool IsValid(string user, ReadOnlySpan<byte> body, string proof)
    {
        foreach (ClusterSecret secret in secrets?.Current ?? [])
        {
            if (CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(Compute(secret, user, body)), Encoding.UTF8.GetBytes(proof)))
            {
                return true;
            }
        }

        return false;
    }

    private static string Compute(ClusterSecret secret, string user, ReadOnlySpan<byte> body) =>
        Convert.ToBase64String(secret.Mac([.. Encoding.UTF8.GetBytes($"goqueue sqs sender {user.Length} {user}"), .. body]), 0, ProofBytes);
}
