using System.Text.Json;
using GoQueue.Server.Tests.Access.Matrix;

namespace GoQueue.Server.Tests.Access;

/// <summary>Sends REST requests in which <c>$name</c> stands for a resource of a <see cref="Scene"/>.</summary>
public abstract class SceneTests(TenantCluster cluster)
{
    private protected TenantCluster Cluster => cluster;

    private protected SecureNode Node => cluster.Node;

    private protected async Task<string> DeniedKeyAsync(Scene scene, string topic, params string[] roles)
    {
        string user = $"user-{scene.Number}";
        await Node.AddRuleAsync($$"""{"user":"{{user}}","deny":true,"actions":["all"],"resource":"topic","name":"{{topic}}"}""");
        return await Node.CreateKeyAsync(user, roles);
    }

    private protected static RestRequest Build(Scene scene, string method, string path, string? body) =>
        new(method, Request.Expand(path, name => scene[name]), body is null ? null : Request.Expand(body, name => scene[name]));

    private protected Task<JsonElement> RunAsync(Scene scene, string method, string path, string? body = null) =>
        Build(scene, method, path, body).RunAsync(Node, Node.AdminKey);

    private protected Task<Reply> SendAsync(string key, Scene scene, string method, string path, string? body = null) =>
        Build(scene, method, path, body).SendAsync(Node, key);

    private protected async Task<string?> ErrorAsync(string key, Scene scene, string method, string path, string? body = null) =>
        (await SendAsync(key, scene, method, path, body)).Error;
}
