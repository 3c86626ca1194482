using GoQueue.Core;
using GoQueue.Metadata.Tenants;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;

namespace GoQueue.Server.Security.Tenants;

/// <summary>
/// Translates between tenant-local and internal names: <c>orders</c> is stored as <c>acme/orders</c>. Requests are translated before their
/// names are used; responses and errors just before they are sent. A name that is accidentally left untranslated belongs to the default
/// tenant, which these callers cannot access.
/// </summary>
internal sealed class TenantNames
{
    /// <summary>The identity translation of the default tenant. Other tenants' resources keep their prefix.</summary>
    public static readonly TenantNames Default = new(string.Empty);

    private readonly string prefix;

    private TenantNames(string prefix) => this.prefix = prefix;

    private bool IsDefault => prefix.Length == 0;

    public static TenantNames Of(string tenant) => tenant == TenantName.Default ? Default : new TenantNames(TenantName.PrefixOf(tenant));

    /// <summary>Adds the tenant prefix. An empty name has a special meaning and stays empty.</summary>
    public string ToInternal(string name) => IsDefault || name.Length == 0 ? name : prefix + name;

    /// <summary>Removes the tenant prefix.</summary>
    public string ToExternal(string name) => !IsDefault && name.StartsWith(prefix, StringComparison.Ordinal) ? name[prefix.Length..] : name;

    /// <summary>Removes the tenant prefix from all names in a text.</summary>
    public string ToExternalText(string text)
    {
        for (int at = 0; !IsDefault && (at = text.IndexOf(prefix, at, StringComparison.Ordinal)) >= 0; )
        {
            if (at > 0 && (char.IsAsciiLetterOrDigit(text[at - 1]) || text[at - 1] is '-' or '.' or '_' or '/'))
            {
                at += prefix.Length; // the match is the suffix of a longer name
                continue;
            }

            text = text.Remove(at, prefix.Length);
        }

        return text;
    }

    /// <summary>Adds the tenant prefix to the names in a request's path and query.</summary>
    public void QualifyRequest(HttpRequest request)
    {
        foreach ((string key, object? value) in request.RouteValues.Where(static value => NamedFields.IsName(value.Key)).ToArray())
        {
            string name = (string)value!;
            // The web server does not decode slashes within a path segment.
            request.RouteValues[key] = ToInternal(
                key is "topic" or "group" ? name.Replace("%2F", "/", StringComparison.OrdinalIgnoreCase) : name
            );
        }

        if (!IsDefault && request.Query.Count > 0)
        {
            request.Query = new QueryCollection(
                request.Query.ToDictionary(
                    static pair => pair.Key,
                    pair =>
                        NamedFields.IsName(pair.Key)
                            ? new StringValues([.. pair.Value.Select(name => ToInternal(name ?? string.Empty))])
                            : pair.Value,
                    StringComparer.OrdinalIgnoreCase
                )
            );
        }
    }

    /// <summary>Adds the tenant prefix to the names in a protobuf message or request body.</summary>
    public void QualifyAll(object message)
    {
        if (!IsDefault)
        {
            NamedFields.Translate(message, ToInternal);
        }
    }

    public void UnqualifyAll(object message)
    {
        if (!IsDefault)
        {
            NamedFields.Translate(message, ToExternal);
        }
    }
}

internal static class TenantNamesExtensions
{
    /// <summary>Converts an internal name to the caller's name. A no-op when authentication is off.</summary>
    public static string ToExternal(this HttpContext http, string name) =>
        http.Features.Get<Caller>() is { } caller ? caller.Names.ToExternal(name) : name;

    /// <summary>Operators need the paths in the errors of calls about nodes and backups.</summary>
    public static bool ShowsServerPaths(this HttpContext http) =>
        ForeignNames.IsClusterCall(http) || http.GetEndpoint()?.Metadata.GetMetadata<NeedsAdminAttribute>() is not null;

    /// <summary>Removes what the caller must not see.</summary>
    public static Error ToExternal(this HttpContext http, in Error error)
    {
        Error shown = http.ShowsServerPaths() ? error : error.WithoutPaths();
        if (shown.Code == ErrorCode.QuotaExceeded)
        {
            shown = shown with { Detail = http.HidePendingMessage(shown.Detail) };
        }

        return http.Features.Get<Caller>() is { } caller && caller.Names != TenantNames.Default
                ? shown with
                {
                    Detail = caller.Names.ToExternalText(shown.Detail),
                }
            : ForeignNames.ForClusterCall(http) is { } foreign ? shown with { Detail = foreign.Hide(shown.Detail) }
            : shown;
    }
}
