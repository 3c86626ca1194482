namespace GoQueue.Server.Configuration;

/// <summary>Authentication settings.</summary>
internal sealed record AccessOptions
{
    /// <summary>The default name of the key file in the data directory.</summary>
    public const string DefaultAdminKeyFileName = "admin.key";

    /// <summary>Whether access control is enabled. If false, everything is allowed.</summary>
    public bool IsOn { get; init; }

    /// <summary>
    /// A file with an admin key that this node accepts in addition to the cluster's keys. Created with a new key if missing.
    /// </summary>
    public string AdminKeyFile { get; init; } = string.Empty;

    /// <summary>How long the node trusts its keys and ACLs without a confirmation by the quorum; zero for no limit.</summary>
    public TimeSpan MaxStaleness { get; init; }

    /// <summary>Whether metrics can be read without authentication.</summary>
    public bool AreMetricsOpen { get; init; } = true;

    public AuditOptions Audit { get; init; } = new();

    /// <summary>JWT settings; null disables token authentication.</summary>
    public TokenOptions? Tokens { get; init; }
}

/// <summary>The location and retention of the audit log.</summary>
internal sealed record AuditOptions
{
    /// <summary>The path of the audit log; null disables it.</summary>
    public string? File { get; init; }

    public long MaxBytes { get; init; } = 64 << 20;

    public int MaxFiles { get; init; } = 10;
}

/// <summary>Settings for validating JWT bearer tokens.</summary>
internal sealed record TokenOptions
{
    /// <summary>The only claim that may be absent: issuers that assign no roles do not send it, and ACLs then name users.</summary>
    public const string DefaultRolesClaim = "roles";

    /// <summary>The exact value required in the <c>iss</c> claim.</summary>
    public required string Issuer { get; init; }

    /// <summary>The value that the <c>aud</c> claim must contain.</summary>
    public required string Audience { get; init; }

    /// <summary>The path or URL of a JSON Web Key Set; null to use the issuer's discovery document.</summary>
    public required string? Keys { get; init; }

    /// <summary>How often the keys are read again, which bounds how long a withdrawn key is accepted.</summary>
    public required TimeSpan KeysRefresh { get; init; }

    /// <summary>The claims that can name the audience, separated by commas.</summary>
    public required string AudienceClaim { get; init; }

    /// <summary>The claim that names the user.</summary>
    public required string UserClaim { get; init; }

    /// <summary>The claim that holds the roles. A dot selects a nested property.</summary>
    public required string RolesClaim { get; init; }

    /// <summary>Maps the issuer's roles to local roles. Unmapped roles keep their names.</summary>
    public required IReadOnlyDictionary<string, string> Roles { get; init; }

    /// <summary>The claim that names the tenant; if null, all users belong to the default tenant.</summary>
    public required string? TenantClaim { get; init; }

    /// <summary>Maps values of the tenant claim to tenants. If empty, the value is the tenant name.</summary>
    public required IReadOnlyDictionary<string, string> Tenants { get; init; }

    /// <summary>The tolerated clock skew.</summary>
    public required TimeSpan ClockSkew { get; init; }

    /// <summary>The lookup key of a claim value in a mapping. GUIDs match in any case and format; all other values match exactly.</summary>
    public static string Normalize(string value) => Guid.TryParse(value, out Guid id) ? id.ToString() : value;
}
