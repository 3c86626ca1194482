using System.Security.Cryptography;
using System.Text;
using GoQueue.Metadata.Transactions;

namespace GoQueue.Kafka.Transactions;

/// <summary>
/// Maps Kafka's transactional IDs, which are arbitrary text, to native IDs. A valid native ID maps to itself. In any other ID, each
/// unsupported UTF-8 byte becomes <c>%XX</c>, and <c>~~</c> and a hash follow. The beginning is preserved, so prefix ACLs still apply.
/// </summary>
internal static class EscapedTransactionalId
{
    private const string SuffixMark = "~~";
    private const int HashLength = 32;
    private const int SuffixLength = 2 + HashLength;

    /// <summary>Returns the internal name for a client's ID.</summary>
    /// <param name="qualify">Adds the client's tenant prefix to a name.</param>
    public static string Of(string id, Func<string, string> qualify)
    {
        string plain = qualify(id);
        if (id.Length == 0 || (TransactionName.Validate(plain) is null && !TransactionName.IsInternal(plain)))
        {
            return plain;
        }

        StringBuilder escaped = new();
        byte[] bytes = Encoding.UTF8.GetBytes(id);
        for (int i = 0; i < bytes.Length && escaped.Length < TransactionName.MaxLength; i++)
        {
            char one = (char)bytes[i];
            bool isReserved = i == TransactionName.InternalPrefix.Length - 1 && TransactionName.IsInternal(plain);
            escaped.Append(one is < ' ' or > '~' or '%' || (one == ' ' && i == 0) || isReserved ? Uri.HexEscape(one) : $"{one}");
        }

        string name = qualify(escaped.ToString());
        return name[..Math.Min(name.Length, TransactionName.MaxLength - SuffixLength)] + SuffixOf(id);
    }

    /// <summary>Returns the ID of a client-facing name. A name that was shortened is returned unchanged, and is valid as an ID.</summary>
    public static string ToId(string name) =>
        name.Length > SuffixLength
        && name.AsSpan(name.Length - SuffixLength).StartsWith(SuffixMark, StringComparison.Ordinal)
        && Uri.UnescapeDataString(name[..^SuffixLength]) is var id
        && name.EndsWith(SuffixOf(id), StringComparison.Ordinal)
            ? id
            : name;

    private static string SuffixOf(string id) =>
        SuffixMark + Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(id)))[..HashLength];
}
