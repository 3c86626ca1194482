using System.Security.Cryptography;
using System.Text;

namespace GoQueue.EntityFrameworkCore;

/// <summary>
/// Makes an application's message id unique among tenants, because the broker and the inbox compare the ids of a whole topic. The row
/// stores the result, so every relay publishes a row under the same id.
/// </summary>
internal static class TenantMessageId
{
    private const int MaxBytes = 255;

    /// <param name="columnLength">The length limit of the id's column, or null.</param>
    public static string Of(string tenant, string id, int? columnLength)
    {
        string qualified = $"{Uri.EscapeDataString(tenant)}/{id}";
        int limit = columnLength is > 0 and < MaxBytes ? columnLength.Value : MaxBytes;
        return Encoding.UTF8.GetByteCount(qualified) <= limit ? qualified : Hash(qualified);
    }

    /// <summary>The result is as long as a generated id, so it fits every outbox table.</summary>
    public static string Hash(string text) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)).AsSpan(0, 16));
}
