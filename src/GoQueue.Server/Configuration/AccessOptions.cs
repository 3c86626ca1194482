namespace GoQueue.Server.Configuration;

/// <summary>Whether callers are asked who they are, and by what.</summary>
internal sealed record AccessOptions
{
    /// <summary>Of the key in the data directory, when no other file is named.</summary>
    public const string DefaultAdminKeyFileName = "admin.key";

    /// <summary>Off: everybody may do everything.</summary>
    public bool IsOn { get; init; }

    /// <summary>Holds an admin's key that this node takes beside those of the cluster; made with a new key when it is not there.</summary>
    public string AdminKeyFile { get; init; } = string.Empty;

    /// <summary>Whoever reaches the metrics port may read the metrics.</summary>
    public bool AreMetricsOpen { get; init; } = true;

    public AuditOptions Audit { get; init; } = new();

    /// <summary>Null: no tokens are taken.</summary>
    public TokenOptions? Tokens { get; init; }
}

/// <summary>Where the record of administrative acts is, and how much of it is kept.</summary>
internal sealed record AuditOptions
{
    /// <summary>Null: there is none.</summary>
    public string? File { get; init; }

    public long MaxBytes { get; init; } = 64 << 20;

    public int MaxFiles { get; init; } = 10;
}

/// <summary>Which JWT bearer tokens are taken.</summary>
internal sealed record TokenOptions
{
    /// <summary>The only claim that may be absent: issuers that assign no roles do not send it, and ACLs then name users.</summary>
    public const string DefaultRolesClaim = "roles";

    /// <summary>The claim <c>iss</c>, exactly.</summary>
    public required string Issuer { get; init; }

    /// <summary>What the claim <c>aud</c> must name.</summary>
    public required string Audience { get; init; }

    /// <summary>A file with a JSON Web Key Set, or its address; null: where the issuer's own description says.</summary>
    public required string? Keys { get; init; }

    /// <summary>How often the keys are read again, which bounds how long a withdrawn key is accepted.</summary>
    public required TimeSpan KeysRefresh { get; init; }

    /// <summary>The claim that names the user.</summary>
    public required string UserClaim { get; init; }

    /// <summary>The claim with the roles; a dot leads into an object.</summary>
    public required string RolesClaim { get; init; }

    /// <summary>What the issuer's roles are called here; others keep their names.</summary>
    public required IReadOnlyDictionary<string, string> Roles { get; init; }

    /// <summary>The claim that names the tenant; null: all belong to the default one.</summary>
    public required string? TenantClaim { get; init; }

    /// <summary>Maps values of the tenant claim to tenants. If empty, the value is the tenant name.</summary>
    public required IReadOnlyDictionary<string, string> Tenants { get; init; }

    /// <summary>How far the clocks may be apart.</summary>
    public required TimeSpan ClockSkew { get; init; }

    /// <summary>The lookup key of a claim value in a mapping. GUIDs match in any case and format; all other values match exactly.</summary>
    public static string Normalize(string value) => Guid.TryParse(value, out Guid id) ? id.ToString() : value;
}
