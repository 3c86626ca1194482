using System.Text.Json;
using GoQueue.Core;
using GoQueue.Metadata.Tenants;
using GoQueue.Server.Configuration;

namespace GoQueue.Server.Security.Authentication;

/// <summary>
/// Checks the audience of a verified token, and reads its user, tenant and roles. A claim that is missing, ambiguous or of the wrong type
/// rejects the token, because a fallback could grant more than the issuer intended: the default tenant owns the cluster, and ACLs can deny
/// roles.
/// </summary>
internal static class TokenClaims
{
    private const int MaxUserLength = 1024;

    /// <summary>Code: Unauthenticated.</summary>
    public static Result<TokenIdentity> Read(JsonElement claims, TokenOptions options)
    {
        // An identifier is a URI or a name, so a trailing slash makes no difference.
        IEnumerable<string> accepted = Split(options.Audience).Append(options.Audience).Select(static one => one.TrimEnd('/'));
        if (!AudiencesOf(claims, options).Any(one => one.Length > 0 && accepted.Contains(one.TrimEnd('/'))))
        {
            return new Error(ErrorCode.Unauthenticated, $"the token's audience does not include {options.Audience}");
        }

        if (ValuesOf(Find(claims, options.UserClaim)) is not [{ Length: > 0 } user])
        {
            return Rejected(options.UserClaim, "auth.jwt-user-claim", "is missing or does not contain exactly one user name");
        }

        if (user.Length > MaxUserLength || user.Any(char.IsControl))
        {
            return Rejected(options.UserClaim, "auth.jwt-user-claim", $"has control characters or more than {MaxUserLength} characters");
        }

        return
            ReadTenant(claims, options).TryGet(out string? tenant, out Error error)
            && ReadRoles(claims, options).TryGet(out string[]? roles, out error)
            ? new TokenIdentity(user, tenant, roles)
            : error;
    }

    public static string[] AudiencesOf(JsonElement claims, TokenOptions options) =>
        ValuesOf(
            Split(options.AudienceClaim)
                .Select(name => Find(claims, name))
                .FirstOrDefault(static one => one.ValueKind != JsonValueKind.Undefined)
        ) ?? [];

    private static string[] Split(string list) => list.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

    private static Result<string> ReadTenant(JsonElement claims, TokenOptions options)
    {
        const string Option = "auth.jwt-tenant-claim";
        if (options.TenantClaim is not { } claim)
        {
            return TenantName.Default;
        }

        if (ValuesOf(Find(claims, claim)) is not { Length: > 0 } values)
        {
            return Rejected(claim, Option, "is missing or does not contain a tenant");
        }

        string[] tenants =
            options.Tenants.Count == 0
                ? values
                : [.. values.Select(value => options.Tenants.GetValueOrDefault(TokenOptions.Normalize(value))).OfType<string>().Distinct()];
        return tenants switch
        {
            [] => Rejected(claim, Option, "has no value that auth.jwt-tenants maps to a tenant"),
            [var tenant] when TenantName.Validate(tenant) is null => tenant,
            [_] => Rejected(claim, Option, "is not a valid tenant name; map its value to a tenant with auth.jwt-tenants"),
            _ => Rejected(claim, Option, "names more than one tenant"),
        };
    }

    private static Result<string[]> ReadRoles(JsonElement claims, TokenOptions options)
    {
        JsonElement claim = Find(claims, options.RolesClaim);
        string[]? roles = (claim.ValueKind, options.RolesClaim) switch
        {
            (JsonValueKind.Undefined or JsonValueKind.Null, TokenOptions.DefaultRolesClaim) => [],

            // OAuth defines a scope as a space-separated list (RFC 8693). In any other claim, a space is part of the name.
            (JsonValueKind.String, "scope" or "scp") => claim.GetString()!.Split(' ', StringSplitOptions.RemoveEmptyEntries),
            _ => ValuesOf(claim),
        };
        return roles is null
            ? Rejected(options.RolesClaim, "auth.jwt-roles-claim", "is missing or is not a role name or an array of role names")
            : Array.ConvertAll(roles, role => options.Roles.GetValueOrDefault(TokenOptions.Normalize(role), role));
    }

    /// <summary>
    /// Follows a dotted path. Names can contain dots themselves (<c>https://example.com/app.roles</c>), so the longest name that exists
    /// is taken at each level. The result is undefined if the path leads nowhere.
    /// </summary>
    private static JsonElement Find(JsonElement parent, string path)
    {
        if (parent.ValueKind == JsonValueKind.String && parent.GetString() is ['{', ..] embedded)
        {
            parent = JsonElement.Parse(embedded); // some issuers can only send an object as a string
        }

        for (int end = path.Length; end > 0 && parent.ValueKind == JsonValueKind.Object; end = path.LastIndexOf('.', end - 1))
        {
            if (
                parent.TryGetProperty(path.AsSpan(0, end), out JsonElement child)
                && (end == path.Length ? child : Find(child, path[(end + 1)..])) is { ValueKind: not JsonValueKind.Undefined } found
            )
            {
                return found;
            }
        }

        return default;
    }

    /// <summary>A string or number, or an array of them; null for anything else.</summary>
    private static string[]? ValuesOf(JsonElement claim)
    {
        JsonElement[] values = claim.ValueKind == JsonValueKind.Array ? [.. claim.EnumerateArray()] : [claim];
        return Array.TrueForAll(values, static value => value.ValueKind is JsonValueKind.String or JsonValueKind.Number)
            ? Array.ConvertAll(values, static value => value.ToString())
            : null;
    }

    private static Error Rejected(string claim, string option, string problem) =>
        new(ErrorCode.Unauthenticated, $"the token claim '{claim}' ({option}) {problem}");
}

internal sealed record TokenIdentity(string User, string Tenant, IReadOnlyList<string> Roles);
