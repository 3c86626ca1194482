using GoQueue.Core;

namespace GoQueue.Metadata.Tenants;

/// <summary>
/// Tenant names and tenant-qualified resource names: <c>acme/orders</c> is <c>orders</c> in tenant acme. Names without a prefix belong to
/// the default tenant, including all resources that predate tenants.
/// </summary>
public static class TenantName
{
    /// <summary>The tenant of credentials that specify none. It always exists.</summary>
    public const string Default = "default";

    public const int MaxLength = 32;

    /// <summary>Ends the tenant prefix. Unqualified topic and group names cannot contain it.</summary>
    public const char Separator = '/';

    /// <summary>Returns null if the name is valid, or else the error.</summary>
    public static Error? Validate(string? name) =>
        name is not null && IsValid(name)
            ? null
            : new Error(ErrorCode.InvalidArgument, $"a tenant name must have 1 to {MaxLength} characters from a-z 0-9 -");

    /// <summary>Returns the tenant in a name's prefix; null if there is none.</summary>
    public static string? Of(string name) =>
        name.IndexOf(Separator) is var end and > 0 && IsValid(name.AsSpan(0, end)) ? name[..end] : null;

    /// <summary>Returns the name without its tenant prefix.</summary>
    public static string Unqualified(string name) => Of(name) is { } tenant ? name[(tenant.Length + 1)..] : name;

    /// <summary>Returns the prefix of a tenant's resource names; empty for the default tenant.</summary>
    public static string PrefixOf(string tenant) => tenant == Default ? string.Empty : tenant + Separator;

    private static bool IsValid(ReadOnlySpan<char> name)
    {
        foreach (char c in name)
        {
            if (!char.IsAsciiLetterLower(c) && !char.IsAsciiDigit(c) && c != '-')
            {
                return false;
            }
        }

        return name.Length is > 0 and <= MaxLength;
    }
}
