using GoQueue.Core;
using GoQueue.Metadata.Tenants;

namespace GoQueue.Metadata.Groups;

/// <summary>
/// Maps Kafka group ids, which are arbitrary text, to group names. An id that is a valid name maps to itself. In any other id, each
/// unsupported UTF-8 byte becomes <c>~XX</c>, so names remain safe in URLs and never gain a tenant prefix. A suffix of <c>~~</c> and a hash
/// marks an id that is too long for a plain name, or that differs from an existing group only in case.
/// </summary>
public static class EscapedGroupName
{
    /// <summary>The limit on an escaped name, including its tenant prefix and suffix.</summary>
    public const int MaxLength = 3000;

    public static bool IsEscaped(string name) => name.Contains('~', StringComparison.Ordinal);

    /// <summary>Returns the stored name for a client's group id. The group need not exist.</summary>
    /// <param name="qualify">Adds the client's tenant prefix to a name.</param>
    public static string Of(string id, MetadataImage image, Func<string, string> qualify)
    {
        string name = Resolve(id, image, qualify);

        // As on the other interfaces, a client of the default tenant addresses another tenant's group as tenant/group.
        return
            image.Tenants.OwnerOf(id) is var tenant and not TenantName.Default
            && TenantName.Of(name) is null
            && !image.TryGetGroup(name, out _)
            ? Resolve(TenantName.Unqualified(id), image, local => TenantName.PrefixOf(tenant) + local)
            : name;
    }

    /// <summary>Returns the group id of a name. A tenant prefix is preserved.</summary>
    public static string ToId(string name) => IsEscaped(name) ? Uri.UnescapeDataString(WithoutSuffix(name).Replace('~', '%')) : name;

    internal static string WithoutSuffix(string name) =>
        name.IndexOf(KafkaGroupId.SuffixMark, StringComparison.Ordinal) is >= 0 and int at ? name[..at] : name;

    /// <summary>Returns whether an unqualified name is the escaped form of an id.</summary>
    internal static bool IsValid(string name) =>
        name.Length <= MaxLength
        && IsEscaped(name)
        && KafkaGroupId.Escape(ToId(name)) is { Length: > 0 and <= KafkaGroupId.MaxBodyLength } body
        && (name == body || name == body + KafkaGroupId.SuffixOf(body));

    private static string Resolve(string id, MetadataImage image, Func<string, string> qualify) =>
        KafkaGroupId.NameOf(id, qualify, image.GroupRegistry.SpellingOf);
}
