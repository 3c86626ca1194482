using GoQueue.Core;
using GoQueue.Metadata.Tenants;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;

namespace GoQueue.Server.Security.Tenants;

/// <summary>
/// The one translation between the names that the callers of a tenant write and those that the cluster has: <c>orders</c> outside is <c>acme/orders</c> inside. Requests are translated before anybody looks at what they
/// name, answers and refusals on their way out. A name that was forgotten is one of the default tenant, to which these callers have no right.
/// </summary>
internal sealed class TenantNames
{
    /// <summary>Translates nothing. What belongs to another tenant has its name before it.</summary>
    public static readonly TenantNames Default = new(string.Empty);

    private readonly string prefix;

    private TenantNames(string prefix) => this.prefix = prefix;

    private bool IsDefault => prefix.Length == 0;

    public static TenantNames Of(string tenant) => tenant == TenantName.Default ? Default : new TenantNames(TenantName.PrefixOf(tenant));

    /// <summary>From outside to inside. An empty name stands for something else, and stays.</summary>
    public string Enter(string name) => IsDefault || name.Length == 0 ? name : prefix + name;

    /// <summary>From inside to outside.</summary>
    public string Leave(string name) => !IsDefault && name.StartsWith(prefix, StringComparison.Ordinal) ? name[prefix.Length..] : name;

    /// <summary>The same for all names in a text for people.</summary>
    public string LeaveText(string text)
    {
        for (int at = 0; !IsDefault && (at = text.IndexOf(prefix, at, StringComparison.Ordinal)) >= 0;)
        {
            if (at > 0 && (char.IsAsciiLetterOrDigit(text[at - 1]) || text[at - 1] is '-' or '.' or '_' or '/'))
            {
                at += prefix.Length; // the end of something longer
                continue;
            }

            text = text.Remove(at, prefix.Length);
        }

        return text;
    }

    /// <summary>The names in the path and the query of a request.</summary>
    public void EnterRequest(HttpRequest request)
    {
        foreach ((string key, object? value) in request.RouteValues.Where(static value => NamedFields.IsName(value.Key)).ToArray())
        {
            string name = (string)value!;
            request.RouteValues[key] = Enter(key is "topic" or "group" ? name.Replace("%2F", "/", StringComparison.OrdinalIgnoreCase) : name); // the server leaves slashes in a part of the path as they are
        }

        if (!IsDefault && request.Query.Count > 0)
        {
            request.Query = new QueryCollection(request.Query.ToDictionary(
                static pair => pair.Key, pair => NamedFields.IsName(pair.Key) ? new StringValues([.. pair.Value.Select(name => Enter(name ?? string.Empty))]) : pair.Value, StringComparer.OrdinalIgnoreCase));
        }
    }

    /// <summary>The names in a message of the protocol, or in the body of a request.</summary>
    public void EnterAll(object message)
    {
        if (!IsDefault)
        {
            NamedFields.Translate(message, Enter);
        }
    }

    public void LeaveAll(object message)
    {
        if (!IsDefault)
        {
            NamedFields.Translate(message, Leave);
        }
    }
}

internal static class TenantNamesExtensions
{
    /// <summary>How the caller calls it. Costs nothing while nobody is asked who they are.</summary>
    public static string Shown(this HttpContext http, string name) => http.Features.Get<Caller>() is { } caller ? caller.Names.Leave(name) : name;

    public static Error Shown(this HttpContext http, in Error error) =>
        http.Features.Get<Caller>() is { } caller && caller.Names != TenantNames.Default
            ? error with { Detail = caller.Names.LeaveText(error.Detail) }
        : ForeignNames.ForClusterCall(http) is { } foreign ? error with { Detail = foreign.Hide(error.Detail) }
        : error;
}
