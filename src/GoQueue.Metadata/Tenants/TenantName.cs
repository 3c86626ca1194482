using GoQueue.Core;

namespace GoQueue.Metadata.Tenants;

/// <summary>
/// Names of tenants, and of what is theirs: <c>acme/orders</c> is what tenant acme calls <c>orders</c>. What has no tenant before it belongs to the default one, as everything did before there were tenants.
/// </summary>
public static class TenantName
{
    /// <summary>The tenant of credentials that name none. It is always there.</summary>
    public const string Default = "default";

    public const int MaxLength = 32;

    /// <summary>No topic and no group has it in its own name.</summary>
    public const char Separator = '/';

    /// <summary>Null when the name is fine, else the refusal.</summary>
    public static Error? Validate(string? name) => name is not null && IsOne(name) ? null : new Error(ErrorCode.InvalidArgument,
        $"a tenant name must have 1 to {MaxLength} characters from a-z 0-9 -");

    /// <summary>The tenant that stands before a name; null when none does.</summary>
    public static string? Of(string name) => name.IndexOf(Separator) is var end and > 0 && IsOne(name.AsSpan(0, end)) ? name[..end] : null;

    /// <summary>A name as its tenant writes it.</summary>
    public static string Own(string name) => Of(name) is { } tenant ? name[(tenant.Length + 1)..] : name;

    /// <summary>What all names of a tenant begin with; nothing for the default one.</summary>
    public static string PrefixOf(string tenant) => tenant == Default ? string.Empty : tenant + Separator;

    private static bool IsOne(ReadOnlySpan<char> name)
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
