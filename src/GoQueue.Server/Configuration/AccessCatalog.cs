using GoQueue.Metadata.Tenants;

namespace GoQueue.Server.Configuration;

/// <summary>The authentication and audit log options.</summary>
internal static class AccessCatalog
{
    private const string InData = "data";

    public static readonly Option<bool> Enabled = OptionKinds.Switch(
        "auth.enabled",
        "Requires a credential from every client and enforces roles and ACLs. Use the same value on all nodes. "
            + "The nodes of a cluster then also need peer-auth.secret-file or peer-tls."
    );

    public static readonly Option<string> AdminKeyFile = File(
        "auth.admin-key-file",
        InData,
        "File with an admin API key that this node accepts in addition to the cluster's keys. If the file does not exist, the node "
            + $"creates it with a new key. {InData} means {AccessOptions.DefaultAdminKeyFileName} in the data directory. Give all nodes the same file to "
            + "use the key on any node."
    );

    public static readonly Option<TimeSpan> MaxStaleness = OptionKinds.Duration(
        "auth.max-staleness",
        "30s",
        "0s",
        "1d",
        "How long a node that cannot reach the metadata quorum trusts its copy of the API keys and ACLs. After that, it rejects "
            + "requests with a retriable error. 0s removes the limit, so an isolated node accepts revoked keys."
    );

    public static readonly Option<string> Issuer = Location(
        "auth.jwt-issuer",
        ClusterTexts.None,
        "none, or the issuer as it appears in tokens (iss)",
        "Accepts JWT bearer tokens from this OpenID Connect (OIDC) issuer."
    );

    public static readonly Option<string> Audience = Text(
        "auth.jwt-audience",
        "goqueue",
        "one or more texts, separated by commas",
        "A token must name one of these audiences."
    );

    public static readonly Option<string> AudienceClaim = Text(
        "auth.jwt-audience-claim",
        "aud,client_id",
        "claim names or dotted paths, separated by commas",
        "The claim that contains the audience. Only the first of these claims that a token has is checked."
    );

    public static readonly Option<string> Keys = Location(
        "auth.jwt-keys",
        ClusterTexts.None,
        "none, a file, or an https address",
        "The issuer's JSON Web Key Set (JWKS). If unset, the node uses OIDC discovery at the issuer's "
            + "/.well-known/openid-configuration."
    );

    public static readonly Option<TimeSpan> KeysRefresh = OptionKinds.Duration(
        "auth.jwt-keys-refresh",
        "1m",
        "1s",
        "1d",
        "How often the node reads the issuer's signing keys again. A withdrawn key is rejected after the next read."
    );

    public static readonly Option<string> UserClaim = Text(
        "auth.jwt-user-claim",
        "sub",
        "a claim name or a dotted path",
        "The claim that contains the user name. A token without it is rejected."
    );

    public static readonly Option<string> RolesClaim = Text(
        "auth.jwt-roles-claim",
        TokenOptions.DefaultRolesClaim,
        "a claim name or a dotted path",
        "The claim that contains the roles, such as realm_access.roles. A token without it is rejected, unless the claim is the default."
    );

    public static readonly Option<string> Roles = OptionKinds.Text(
        "auth.jwt-roles",
        ClusterTexts.None,
        "none, or value=role,value=role,...",
        static text => MappingOf(text) is not null,
        "Maps values of the roles claim to roles, such as broker-admins=admin. Unmapped values are used as role names."
    );

    public static readonly Option<string> TenantClaim = Text(
        "auth.jwt-tenant-claim",
        ClusterTexts.None,
        "none, a claim name or a dotted path",
        "The claim that contains the tenant. A token without it is rejected. With none, every token belongs to the default tenant."
    );

    public static readonly Option<string> Tenants = OptionKinds.Text(
        "auth.jwt-tenants",
        ClusterTexts.None,
        "none, or value=tenant,value=tenant,...",
        static text => MappingOf(text)?.Values.All(static tenant => TenantName.Validate(tenant) is null) == true,
        "Maps values of the tenant claim, such as GUIDs, to tenants. If set, a token must map to exactly one tenant."
    );

    public static readonly Option<TimeSpan> ClockSkew = OptionKinds.Duration(
        "auth.jwt-clock-skew",
        "30s",
        "0s",
        "10m",
        "Allowed clock skew between the issuer and the nodes."
    );

    public static readonly Option<bool> OpenMetrics = OptionKinds.Switch(
        "auth.open-metrics",
        "Allows unauthenticated access to the metrics port. Otherwise, reading metrics requires the describe permission on the cluster."
    );

    public static readonly Option<string> AuditFile = File(
        "audit.file",
        InData,
        $"Audit log of administrative operations and denied requests, one JSON object per line. {InData} means audit.jsonl in the data "
            + "directory if auth.enabled is set, and none otherwise; none disables the audit log."
    );

    public static readonly Option<long> AuditBytes = OptionKinds.Bytes(
        "audit.max-bytes",
        "64MiB",
        "64KiB",
        "4GiB",
        "Size at which the audit log is rotated to FILE.1, FILE.2 and so on."
    );

    public static readonly Option<int> AuditFiles = OptionKinds.Number(
        "audit.max-files",
        10,
        1,
        1000,
        "files",
        "Number of rotated audit log files to keep."
    );

    public static IReadOnlyList<Option> All { get; } =
    [
        Enabled,
        AdminKeyFile,
        MaxStaleness,
        Issuer,
        Audience,
        AudienceClaim,
        Keys,
        KeysRefresh,
        UserClaim,
        RolesClaim,
        Roles,
        TenantClaim,
        Tenants,
        ClockSkew,
        OpenMetrics,
        AuditFile,
        AuditBytes,
        AuditFiles,
    ];

    /// <summary>Reports options that are invalid only in combination.</summary>
    public static void Check(EffectiveConfiguration values, List<string> problems)
    {
        if (values.Get(MaxStaleness) is { Ticks: > 0, TotalSeconds: < 5 })
        {
            problems.Add($"{MaxStaleness.Key} ({values.SourceOf(MaxStaleness)}): use 0s or at least 5s, which covers an election");
        }

        if (!ClusterTexts.IsNone(values.Get(Tenants)) && ClusterTexts.IsNone(values.Get(TenantClaim)))
        {
            problems.Add($"{Tenants.Key} ({values.SourceOf(Tenants)}): set {TenantClaim.Key} to the claim whose values are mapped");
        }
    }

    public static AccessOptions Bind(EffectiveConfiguration values)
    {
        bool isOn = values.Get(Enabled);
        string data = values.Get(OptionCatalog.Data);
        return new AccessOptions
        {
            IsOn = isOn,
            AdminKeyFile =
                values.Get(AdminKeyFile) is var file && file != InData ? file : Path.Combine(data, AccessOptions.DefaultAdminKeyFileName),
            MaxStaleness = values.Get(MaxStaleness),
            AreMetricsOpen = !isOn || values.Get(OpenMetrics),
            Tokens = ClusterTexts.TextOrNone(values.Get(Issuer)) is not { } issuer
                ? null
                : new TokenOptions
                {
                    Issuer = issuer,
                    Audience = values.Get(Audience),
                    AudienceClaim = values.Get(AudienceClaim),
                    Keys = ClusterTexts.TextOrNone(values.Get(Keys)),
                    KeysRefresh = values.Get(KeysRefresh),
                    UserClaim = values.Get(UserClaim),
                    RolesClaim = values.Get(RolesClaim),
                    Roles = MappingOf(values.Get(Roles))!,
                    TenantClaim = ClusterTexts.TextOrNone(values.Get(TenantClaim)),
                    Tenants = MappingOf(values.Get(Tenants))!,
                    ClockSkew = values.Get(ClockSkew),
                },
            Audit = new AuditOptions
            {
                File =
                    values.Get(AuditFile) is var audit && audit != InData ? ClusterTexts.TextOrNone(audit)
                    : isOn ? Path.Combine(data, "audit.jsonl")
                    : null,
                MaxBytes = values.Get(AuditBytes),
                MaxFiles = values.Get(AuditFiles),
            },
        };
    }

    /// <summary>Null if the text is not a list of <c>value=name</c> pairs with distinct values.</summary>
    private static Dictionary<string, string>? MappingOf(string text)
    {
        Dictionary<string, string> mapping = new(StringComparer.Ordinal);
        bool isValid =
            ClusterTexts.IsNone(text)
            || text.Split(',', StringSplitOptions.TrimEntries)
                .All(pair =>
                    pair.LastIndexOf('=') is var at and > 0
                    && at < pair.Length - 1
                    && mapping.TryAdd(TokenOptions.Normalize(pair[..at].TrimEnd()), pair[(at + 1)..].TrimStart())
                );
        return isValid ? mapping : null;
    }

    private static Option<string> Text(string key, string fallback, string allowed, string summary) =>
        OptionKinds.Text(key, fallback, allowed, static text => text.Trim().Length > 0, summary);

    /// <summary>Rejects credentials in a URL: the node would not send them, and the value appears in logs and health checks.</summary>
    private static Option<string> Location(string key, string fallback, string allowed, string summary) =>
        OptionKinds.Text(
            key,
            fallback,
            $"{allowed}, without a user name or password",
            static text => text.Trim().Length > 0 && !HasCredentials(text),
            summary
        );

    /// <summary>A password with a slash or a number sign makes the URL invalid, and so hides the user information from the parser.</summary>
    private static bool HasCredentials(string text) =>
        Uri.TryCreate(text, UriKind.Absolute, out Uri? url)
            ? url.UserInfo.Length > 0
            : text.Contains("://", StringComparison.Ordinal) && text.Contains('@', StringComparison.Ordinal);

    private static Option<string> File(string key, string fallback, string summary) =>
        OptionKinds.Text(key, fallback, $"{fallback}, or the path of a file", static text => text.Trim().Length is > 0 and < 4096, summary);
}
