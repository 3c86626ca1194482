using System.Net;
using System.Net.Http.Headers;
using System.Text.Json;
using GoQueue.Client;
using GoQueue.Server.Runtime;
using GoQueue.Server.Tests.Fixtures;
using GoQueue.Testing;

namespace GoQueue.Server.Tests.Access;

/// <summary>A node that asks who calls, and callers of it.</summary>
internal sealed class SecureNode : IAsyncDisposable
{
    private readonly TempFolder folder;

    private SecureNode(TempFolder folder, TestNode node)
    {
        this.folder = folder;
        Node = node;
        string keyFile = Path.Combine(folder.Path, "admin.key");
        AdminKey = File.Exists(keyFile) ? File.ReadAllText(keyFile).Trim() : "none"; // a test can disable authentication
    }

    public TestNode Node { get; }

    /// <summary>Made by the first start.</summary>
    public string AdminKey { get; }

    private string AuditFile => Path.Combine(folder.Path, "audit.jsonl");

    public static Task<SecureNode> StartAsync(params string[] settings) => StartAsync(null, settings);

    /// <param name="wrap">As of <see cref="TestNode.StartAsync"/>.</param>
    public static async Task<SecureNode> StartAsync(Func<RunningBroker, RunningBroker>? wrap, params string[] settings)
    {
        TempFolder folder = new();
        using TempFolder secrets = new(); // read once, at the start
        if (settings.Contains("sqs-port=0"))
        {
            string file = Path.Combine(secrets.Path, "sqs.secret");
            await File.WriteAllTextAsync(file, new string('s', 32));
            settings = [$"sqs.secret-file={file}", .. settings];
        }

        IEnumerable<string> lastFirst = settings.Prepend("auth.enabled=true").Reverse(); // the last value of an option wins
        string[] distinct = [.. lastFirst.DistinctBy(static setting => setting.Split('=')[0])];
        return new SecureNode(folder, await TestNode.StartAsync(distinct, wrap, folder.Path));
    }

    /// <summary>What is written of the audit log by now.</summary>
    public string[] AuditLines()
    {
        if (!File.Exists(AuditFile))
        {
            return [];
        }

        using FileStream file = new(AuditFile, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        using StreamReader text = new(file);
        return text.ReadToEnd().Split('\n', StringSplitOptions.RemoveEmptyEntries);
    }

    /// <param name="credential">Null sends none.</param>
    public Task<RestAnswer> SendAsync(string? credential, string method, string path, string? body = null)
    {
        Node.Http.DefaultRequestHeaders.Authorization = credential is null ? null : new AuthenticationHeaderValue("Bearer", credential);
        return Node.SendAsync(method, path, body);
    }

    public async Task<string> CreateKeyAsync(string user, params string[] roles)
    {
        RestAnswer made = await SendAsync(AdminKey, "POST", "/v1/admin/keys", JsonSerializer.Serialize(new { user, roles }));
        Assert.Equal(HttpStatusCode.Created, made.Status);
        return made.Json.GetProperty("secret").GetString()!;
    }

    public async Task<long> AddRuleAsync(string rule)
    {
        RestAnswer added = await SendAsync(AdminKey, "POST", "/v1/admin/acls", $$"""{"rules":[{{rule}}]}""");
        Assert.True(added.Status == HttpStatusCode.Created, added.Json.ToString());
        return added.Json.GetProperty("rules")[0].GetProperty("id").GetInt64();
    }

    public GoQueueClient Connect(string key) =>
        GoQueueClient.Connect(
            new GoQueueClientOptions { Address = Node.Host.Addresses.Grpc.ToString(), Credential = GoQueueCredential.Of(key) }
        );

    public async ValueTask DisposeAsync()
    {
        await Node.DisposeAsync();
        folder.Dispose();
    }
}
