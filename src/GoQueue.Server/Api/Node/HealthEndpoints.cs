using GoQueue.Broker.Controller;
using GoQueue.Metadata.Quorum;
using GoQueue.Server.Configuration;
using GoQueue.Server.Configuration.Credentials;
using GoQueue.Server.Peers.Formation;
using GoQueue.Server.Protocols.OpenApi;
using GoQueue.Server.Protocols.Rest;
using GoQueue.Server.Runtime;
using GoQueue.Server.Security.Authentication;

namespace GoQueue.Server.Api.Node;

/// <summary><c>/health</c> says that the process runs, <c>/ready</c> whether it takes requests, <c>/</c> where things are.</summary>
internal static class HealthEndpoints
{
    public static void MapHealth(this IEndpointRouteBuilder endpoints)
    {
        NodeState node = endpoints.ServiceProvider.GetRequiredService<NodeState>();
        Readiness readiness = endpoints.ServiceProvider.GetRequiredService<Readiness>();
        BrokerPorts broker = endpoints.ServiceProvider.GetRequiredService<BrokerPorts>();
        NodeShortages shortages = endpoints.ServiceProvider.GetRequiredService<NodeShortages>();
        CertificateWatch certificates = endpoints.ServiceProvider.GetRequiredService<CertificateWatch>();
        PeerPortGuard peerPort = endpoints.ServiceProvider.GetRequiredService<PeerPortGuard>();
        IssuerKeys? issuer = endpoints.ServiceProvider.GetService<IssuerKeys>();
        ServerOptions options = endpoints.ServiceProvider.GetRequiredService<ServerOptions>();
        endpoints.MapGet("/health", context =>
                AnswerAsync(context, StatusCodes.Status200OK, HealthOf(broker, shortages, certificates, peerPort, issuer)))
            .Documented("Liveness", "Liveness check. Returns 200 whenever the process responds, with the node's resource shortages and its view of the cluster.", "Health", new Returns(200, typeof(HealthAnswer))).AllowAnonymous();
        endpoints.MapGet("/ready", context => ReadyAsync(context, node, readiness, shortages))
            .Documented("Readiness", "Readiness check. Returns 200 while the node accepts requests. Returns 503 while the node recovers, joins its cluster or catches up after a start, while it is fenced or out of memory, and during shutdown.", "Health",
                new Returns(200, typeof(HealthAnswer)), new Returns(503, typeof(HealthAnswer))).AllowAnonymous();
        endpoints.MapGet("/", context => JsonReply.SendAsync(context, StatusCodes.Status200OK, options, static (json, in given) =>
            System.Text.Json.JsonSerializer.Serialize(json, IndexOf(given), NodeJson.Strict.IndexAnswer)))
            .Documented("Index", "Index of the endpoints.", "Health", new Returns(200, typeof(IndexAnswer))).AllowAnonymous();
    }

    private static Task ReadyAsync(HttpContext context, NodeState node, Readiness readiness, NodeShortages shortages)
    {
        IReadOnlyList<string> reasons = readiness.Reasons();
        if (reasons.Count == 0)
        {
            return AnswerAsync(context, StatusCodes.Status200OK, new HealthAnswer { Status = "ready" });
        }

        string status = node.Phase == NodePhase.Starting ? "starting" : node.Phase == NodePhase.Draining || node.IsHandingOver ? "draining" : shortages.Has(Shortage.Heap) ? "overloaded" : "joining";
        return AnswerAsync(context, StatusCodes.Status503ServiceUnavailable, new HealthAnswer { Status = status, Reasons = reasons });
    }

    private static HealthAnswer HealthOf(
        BrokerPorts broker, NodeShortages shortages, CertificateWatch certificates, PeerPortGuard peerPort, IssuerKeys? issuer)
    {
        IReadOnlyList<string> problems = shortages.Problems();
        string[] warnings = [.. peerPort.Warnings(), .. certificates.Warnings().Append(issuer?.Warning).OfType<string>()];
        return new HealthAnswer
        {
            Status = "ok",
            Reasons = problems.Count == 0 ? null : problems,
            Warnings = warnings.Length == 0 ? null : warnings,
            CertificateDaysLeft = certificates.Days(),
            Cluster = ClusterOf(broker),
        };
    }

    /// <summary>Null while the node takes part in no cluster. The process lives whatever it says.</summary>
    private static ClusterHealthAnswer? ClusterOf(BrokerPorts broker)
    {
        if (broker.IfOpen is not { Cluster: { } cluster, Quorum: { } quorum })
        {
            return null;
        }

        ClusterHealth health = cluster.Health();
        QuorumStatus status = quorum.Status;
        return new ClusterHealthAnswer
        {
            Healthy = health.IsHealthy,
            Controller = status.Leader?.Value,
            Term = status.Term,
            Voters = status.Members.Count(static member => member.Role == QuorumRole.Voter),
            FencedBrokers = health.FencedBrokers.Count,
            OfflinePartitions = health.OfflinePartitions,
            UnderMinInSyncPartitions = health.UnderMinInSyncPartitions,
            UnderReplicatedPartitions = health.UnderReplicatedPartitions,
        };
    }

    private static Task AnswerAsync(HttpContext context, int status, HealthAnswer answer)
    {
        context.Response.Headers.CacheControl = "no-store";
        return JsonReply.SendAsync(context, status, answer, static (json, in given) =>
            System.Text.Json.JsonSerializer.Serialize(json, given, NodeJson.Strict.HealthAnswer));
    }

    private static IndexAnswer IndexOf(ServerOptions options) => new()
    {
        Name = "GoQueue.Raft",
        Version = Product.Version,
        NodeId = options.NodeId.Value,
        Links = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["topics"] = "/v1/topics",
            ["schemas"] = "/schemas/subjects",
            ["health"] = "/health",
            ["ready"] = "/ready",
            ["openapi"] = "/openapi/v1.json",
            ["docs"] = "/docs",
        },
    };
}
