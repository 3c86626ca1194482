using GoQueue.Core;
using GoQueue.Metadata.Tenants;

namespace GoQueue.Metadata.Access;

/// <summary>An API key as stored in the metadata. The secret itself is never stored.</summary>
public sealed record AccessKey
{
    /// <summary>The tenant of all resources that predate tenants.</summary>
    public const string DefaultTenant = TenantName.Default;

    public const int IdLength = 12;
    public const int SaltLength = 16;
    public const int HashLength = 32;

    /// <summary>Two keys of 32 bytes for SCRAM-SHA-256, two of 64 for SCRAM-SHA-512.</summary>
    public const int ScramLength = (2 * 32) + (2 * 64);

    public const int MaxRoles = 100;

    /// <summary>The public part of the key: 12 characters from A-Z a-z 0-9.</summary>
    public required string Id { get; init; }

    /// <summary>The user that the key authenticates.</summary>
    public required string User { get; init; }

    /// <summary>The key's roles, distinct and in ordinal order.</summary>
    public required IReadOnlyList<string> Roles { get; init; }

    public string Tenant { get; init; } = DefaultTenant;

    public required UnixMillis Created { get; init; }

    /// <summary>The expiry time; <see cref="UnixMillis.None"/> if the key never expires.</summary>
    public UnixMillis Expires { get; init; } = UnixMillis.None;

    /// <summary>A random salt generated for this key.</summary>
    public required byte[] Salt { get; init; }

    /// <summary>SHA-256 of the salt and the secret. The secret has 256 random bits, so a slow hash would add no security.</summary>
    public required byte[] Hash { get; init; }

    /// <summary>
    /// The SCRAM credentials (RFC 5802): the stored key and server key for SHA-256, then for SHA-512. None of them reveals the secret.
    /// Empty for keys created before SCRAM support.
    /// </summary>
    public byte[] Scram { get; init; } = [];

    /// <summary>
    /// The common name of the client certificates that map to this key; no client has such a key's secret. Empty for an ordinary API key.
    /// </summary>
    public string Certificate { get; init; } = string.Empty;

    /// <summary>The password that replaces the secret; the salt and the hash are then empty. Needs format level 2.</summary>
    public ScramPassword? Password { get; init; }

    /// <summary>True for a cluster admin. Outside the default tenant, the admin role covers only that tenant's resources.</summary>
    public bool IsAdmin => Tenant == DefaultTenant && Roles.Contains(AccessRoles.Admin, StringComparer.Ordinal);

    public bool IsExpired(UnixMillis now) => !Expires.IsNone && Expires.Value <= now.Value;

    internal static Error? ValidateId(string id) =>
        id.Length == IdLength && id.All(char.IsAsciiLetterOrDigit)
            ? null
            : new Error(ErrorCode.InvalidArgument, $"a key id must have {IdLength} letters and digits, as shown by `goqueue key list`");

    public Error? Validate()
    {
        bool isFine =
            ValidateId(Id) is null
            && (
                Password is null
                    ? Salt.Length == SaltLength && Hash.Length == HashLength
                    : Password.IsValid && Salt.Length + Hash.Length + Scram.Length + Certificate.Length == 0
            )
            && (Scram.Length is 0 or ScramLength)
            && !Created.IsNone
            && (Expires.IsNone || Expires.Value >= 0)
            && TenantName.Validate(Tenant) is null
            && Roles.Count <= MaxRoles;
        for (int i = 1; isFine && i < Roles.Count; i++)
        {
            isFine = string.CompareOrdinal(Roles[i - 1], Roles[i]) < 0;
        }

        string? fault = !isFine
            ? $"a field of key {Id} is out of range"
            : Roles
                .Prepend(User)
                .Concat(Certificate.Length > 0 ? [Certificate] : Array.Empty<string>())
                .Select(AccessSubject.CheckName)
                .FirstOrDefault(static fault => fault is not null);
        return fault is null ? null : new Error(ErrorCode.InvalidArgument, fault);
    }

    /// <summary>Describes the key without any secret material.</summary>
    public override string ToString() => $"key {Id} of {User}";
}
