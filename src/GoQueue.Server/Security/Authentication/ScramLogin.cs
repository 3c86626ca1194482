using System.Security.Cryptography;
using System.Text;
using GoQueue.Core;
using GoQueue.Metadata.Access;

namespace GoQueue.Server.Security.Authentication;

/// <summary>The server's side of one login by SCRAM (RFC 5802), which has two messages of the client. Says the same of users that there are and others.</summary>
internal sealed class ScramLogin(HashAlgorithmName hash)
{
    private const int NonceBytes = 18;

    private string user = string.Empty;
    private string channel = string.Empty;
    private string nonce = string.Empty;
    private string said = string.Empty; // by both, as far as it is proved

    /// <summary>The client says who it is; it is told with what to salt its proof. Codes: Unauthenticated.</summary>
    public Result<string> Begin(string message)
    {
        int bare = message.IndexOf(',') is var first and >= 0 ? message.IndexOf(',', first + 1) + 1 : 0;
        string[] fields = message[bare..].Split(',');
        if (bare == 0 || message[0] is not ('n' or 'y') || fields.Length < 2 || FieldOf(fields[0], 'n') is not { Length: > 0 } name || FieldOf(fields[1], 'r') is not { Length: > 0 } drawn)
        {
            return Refused("the first SCRAM message must contain a user name and a nonce, and must not require channel binding");
        }

        user = name.Replace("=2C", ",", StringComparison.Ordinal).Replace("=3D", "=", StringComparison.Ordinal);
        channel = Convert.ToBase64String(Encoding.UTF8.GetBytes(message[..bare]));
        nonce = drawn + Convert.ToBase64String(RandomNumberGenerator.GetBytes(NonceBytes));
        string answer = $"r={nonce},s={Convert.ToBase64String(ScramSecret.SaltOf(user))},i={ScramSecret.Iterations}";
        said = $"{message[bare..]},{answer}";
        return answer;
    }

    /// <summary>The client proves that it has a key of the user, and is told what proves the same of the cluster. Codes: Unauthenticated.</summary>
    /// <param name="keys">Those of the cluster that are in force.</param>
    /// <param name="found">Whose login it is.</param>
    public Result<string> Finish(string message, IEnumerable<AccessKey> keys, out AccessKey? found)
    {
        found = null;
        int proofAt = message.LastIndexOf(",p=", StringComparison.Ordinal);
        string[] fields = proofAt < 0 ? [] : message[..proofAt].Split(',');
        byte[] proof = new byte[SHA512.HashSizeInBytes];
        // librdkafka before 2.6.1 puts its own part of the nonce there twice. What it proves has it as it came.
        if (fields.Length < 2 || FieldOf(fields[0], 'c') != channel || FieldOf(fields[1], 'r')?.EndsWith(nonce, StringComparison.Ordinal) != true || !Convert.TryFromBase64String(message[(proofAt + 3)..], proof, out int length))
        {
            return Refused("the final SCRAM message is malformed or does not match the first message");
        }

        byte[] all = Encoding.UTF8.GetBytes($"{said},{message[..proofAt]}");
        foreach (AccessKey key in keys)
        {
            if (key.User == user && key.Scram.Length > 0 && Fits(key, all, proof.AsSpan(0, length)))
            {
                found = key;
                return $"v={Convert.ToBase64String(CryptographicOperations.HmacData(hash, ScramSecret.Of(key, hash).ServerKey.Span, all))}";
            }
        }

        return Refused(
            $"the password matches no valid API key of user '{user}'. Use the user that `goqueue key list` shows for the key, "
            + "and the whole key as the password. A key created before SCRAM was supported must be rotated (`goqueue key rotate`) "
            + "or used with PLAIN");
    }

    private bool Fits(AccessKey key, byte[] all, ReadOnlySpan<byte> proof)
    {
        ReadOnlySpan<byte> stored = ScramSecret.Of(key, hash).StoredKey.Span;
        byte[] clientKey = CryptographicOperations.HmacData(hash, stored, all);
        if (proof.Length != clientKey.Length)
        {
            return false;
        }

        for (int i = 0; i < clientKey.Length; i++)
        {
            clientKey[i] ^= proof[i];
        }

        return CryptographicOperations.FixedTimeEquals(CryptographicOperations.HashData(hash, clientKey), stored);
    }

    private static string? FieldOf(string field, char name) => field.Length > 2 && field[0] == name && field[1] == '=' ? field[2..] : null;

    private static Error Refused(string why) => new(ErrorCode.Unauthenticated, why);
}
