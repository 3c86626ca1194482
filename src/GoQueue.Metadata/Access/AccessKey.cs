using GoQueue.Core;
using GoQueue.Metadata.Tenants;

namespace GoQueue.Metadata.Access;

/// <summary>An API key as the cluster remembers it: the secret itself is nowhere.</summary>
public sealed record AccessKey
{
    /// <summary>Tenant of everything that was there before tenants.</summary>
    public const string DefaultTenant = TenantName.Default;

    public const int IdLength = 12;
    public const int SaltLength = 16;
    public const int HashLength = 32;

    /// <summary>Two keys of 32 bytes for SCRAM-SHA-256, two of 64 for SCRAM-SHA-512.</summary>
    public const int ScramLength = (2 * 32) + (2 * 64);

    public const int MaxRoles = 100;

    /// <summary>The public part of the key: 12 of A-Z a-z 0-9.</summary>
    public required string Id { get; init; }

    /// <summary>Whom it stands for.</summary>
    public required string User { get; init; }

    /// <summary>In ordinal order, none twice.</summary>
    public required IReadOnlyList<string> Roles { get; init; }

    public string Tenant { get; init; } = DefaultTenant;

    public required UnixMillis Created { get; init; }

    /// <summary>From then on it is refused; <see cref="UnixMillis.None"/> for never.</summary>
    public UnixMillis Expires { get; init; } = UnixMillis.None;

    /// <summary>Drawn for this key.</summary>
    public required byte[] Salt { get; init; }

    /// <summary>SHA-256 over the salt and the secret. The secret has 256 random bits, so that nothing is gained by a slow function.</summary>
    public required byte[] Hash { get; init; }

    /// <summary>
    /// By which logins with SCRAM are checked (RFC 5802): stored key and server key for SHA-256, then for SHA-512. None of them tells the secret. Empty for a key that is older than that.
    /// </summary>
    public byte[] Scram { get; init; } = [];

    /// <summary>Common name of the client certificates that stand for this key, whose secret nobody has then; empty for a key that is sent.</summary>
    public string Certificate { get; init; } = string.Empty;

    /// <summary>Of the cluster: in another tenant than the default one the role is about what is the tenant's own.</summary>
    public bool IsAdmin => Tenant == DefaultTenant && Roles.Contains(AccessRoles.Admin, StringComparer.Ordinal);

    public bool IsExpired(UnixMillis now) => !Expires.IsNone && Expires.Value <= now.Value;

    internal static Error? ValidateId(string id) =>
        id.Length == IdLength && id.All(char.IsAsciiLetterOrDigit) ? null : new Error(ErrorCode.InvalidArgument,
            $"a key id must have {IdLength} letters and digits, as shown by `goqueue key list`");

    public Error? Validate()
    {
        bool isFine = ValidateId(Id) is null && Salt.Length == SaltLength && Hash.Length == HashLength && (Scram.Length is 0 or ScramLength) && !Created.IsNone
            && (Expires.IsNone || Expires.Value >= 0) && TenantName.Validate(Tenant) is null && Roles.Count <= MaxRoles;
        for (int i = 1; isFine && i < Roles.Count; i++)
        {
            isFine = string.CompareOrdinal(Roles[i - 1], Roles[i]) < 0;
        }

        string? fault = !isFine ? $"a field of key {Id} is out of range" : Roles.Prepend(User).Concat(Certificate.Length > 0 ? [Certificate] : Array.Empty<string>()).Select(AccessSubject.FindFault).FirstOrDefault(static fault => fault is not null);
        return fault is null ? null : new Error(ErrorCode.InvalidArgument, fault);
    }

    /// <summary>Says nothing that helps to guess.</summary>
    public override string ToString() => $"key {Id} of {User}";
}
