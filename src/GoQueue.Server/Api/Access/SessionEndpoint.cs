using System.ComponentModel;
using System.Text.Json;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Tenants;
using GoQueue.Server.Configuration;
using GoQueue.Server.Protocols.Rest;
using GoQueue.Server.Protocols.Rest.Json;
using GoQueue.Server.Runtime;
using GoQueue.Server.Security;

namespace GoQueue.Server.Api.Access;

/// <summary><c>GET /v1/session</c>: the caller's identity and permissions, so that the console offers only allowed actions.</summary>
internal sealed class SessionEndpoint(Authorizer authorizer, ServerOptions options, BrokerPorts broker)
{
    public Task HandleAsync(HttpContext context)
    {
        Caller caller = context.Caller();
        SessionAnswer response = new()
        {
            Node = options.NodeId.Value,
            Version = Product.Version,
            FormatLevel = broker.IfOpen?.Metadata.Image.Level,
            Authentication = authorizer.IsOn,
            User = caller.User.Length == 0 ? null : caller.User,
            Tenant = caller.Tenant == TenantName.Default ? null : caller.Tenant,
            Roles = caller.Roles,
            Admin = !authorizer.IsOn || authorizer.Policy.IsAdmin(caller.User, caller.Roles, caller.Tenant),
            Cluster =
            [
                .. new[] { AccessActions.Describe, AccessActions.Alter }
                    .Where(action => authorizer.Decide(caller, action, ResourceKind.Cluster, string.Empty).IsAllowed)
                    .Select(AccessRule.NameOf),
            ],
            Console = EnumText.Of(options.Console.Mode),
        };
        context.Response.Headers.CacheControl = "no-store";
        return JsonReply.SendAsync(context, StatusCodes.Status200OK, response, static (json, in given) =>
            JsonSerializer.Serialize(json, given, AccessJson.Strict.SessionAnswer)
        );
    }
}

/// <summary>The response of GET /v1/session.</summary>
internal sealed record SessionAnswer
{
    [Description("The responding node.")]
    public required string Node { get; init; }

    public required string Version { get; init; }

    [Description("The cluster's format level, which decides the features that clients can use. Absent in older releases.")]
    public int? FormatLevel { get; init; }

    [Description("True if authentication is enabled; otherwise every caller has all permissions.")]
    public required bool Authentication { get; init; }

    [Description("Absent if authentication is disabled.")]
    public string? User { get; init; }

    [Description("Absent for the default tenant.")]
    public string? Tenant { get; init; }

    [Description("True if the caller has the admin role.")]
    public required bool Admin { get; init; }

    [Description("Roles that the credential grants.")]
    public required IReadOnlyList<string> Roles { get; init; }

    [Description("The caller's cluster permissions: describe, alter.")]
    public required IReadOnlyList<string> Cluster { get; init; }

    [Description("Console mode: read, write or off.")]
    public required string Console { get; init; }
}
