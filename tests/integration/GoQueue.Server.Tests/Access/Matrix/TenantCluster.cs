using System.Text.Json;

namespace GoQueue.Server.Tests.Access.Matrix;

/// <summary>A node with authentication and the Kafka and SQS ports, the tenants acme and beta, and a key for each caller of the matrix.</summary>
public sealed class TenantCluster : IAsyncLifetime
{
    internal SecureNode Node { get; private set; } = null!;

    /// <summary>Of the default tenant.</summary>
    internal Dictionary<Roles, string> Keys { get; } = [];

    internal string AcmeAdmin { get; private set; } = string.Empty;

    internal string BetaAdmin { get; private set; } = string.Empty;

    /// <summary>Of the default tenant, with every role except admin.</summary>
    internal string Outsider { get; private set; } = string.Empty;

    public async Task InitializeAsync()
    {
        Node = await SecureNode.StartAsync("kafka-port=0", "sqs-port=0", "groups.initial-rebalance-delay=0s");
        foreach (Roles role in (Roles[])[Roles.Admin, Roles.Operator, Roles.Producer, Roles.Consumer, Roles.Viewer])
        {
            Keys[role] = await CreateKeyAsync("default", role.ToString().ToLowerInvariant());
        }

        Keys[Roles.ProducerAndConsumer] = await CreateKeyAsync("default", "producer", "consumer");
        Keys[Roles.NoRole] = await CreateKeyAsync("default");
        Outsider = await CreateKeyAsync("default", "operator", "producer", "consumer", "viewer");
        await AsAdminAsync("POST", "/v1/tenants", """{"name":"acme"}""");
        await AsAdminAsync("POST", "/v1/tenants", """{"name":"beta"}""");
        (AcmeAdmin, BetaAdmin) = (await CreateKeyAsync("acme", "admin"), await CreateKeyAsync("beta", "admin"));
    }

    public Task DisposeAsync() => Node.DisposeAsync().AsTask();

    internal Scene DefaultScene(string? memberKey = null) => new(Node, Node.AdminKey) { MemberKey = memberKey, SqsKey = Keys[Roles.Admin] };

    internal Scene AcmeScene() => new(Node, AcmeAdmin, "acme/");

    internal Task<JsonElement> AsAdminAsync(string method, string path, string? body = null) =>
        new RestRequest(method, path, body).RunAsync(Node, Node.AdminKey);

    /// <summary>The user is named after the tenant and the roles.</summary>
    internal async Task<string> CreateKeyAsync(string tenant, params string[] roles)
    {
        string body = JsonSerializer.Serialize(
            new
            {
                user = string.Join('-', [tenant, .. roles]),
                roles,
                tenant,
            }
        );
        return (await AsAdminAsync("POST", "/v1/admin/keys", body)).GetProperty("secret").GetString()!;
    }
}
