using System.Text.RegularExpressions;
using static GoQueue.Server.Tests.Access.Matrix.Roles;

namespace GoQueue.Server.Tests.Access.Matrix;

/// <summary>
/// The REST routes of the access matrix. <c>$name</c> is a value of the <see cref="Scene"/>. A route parameter takes the value of the
/// same name, unless it is written as <c>{name=value}</c>.
/// </summary>
internal static partial class RestCalls
{
    private const string Transaction = """{"transactionalId":"$transactionalId","producerId":$producer,"epoch":$epoch}""";
    private const string Schema = """{"schemaType":"JSON","schema":"$schema"}""";

    public static readonly Call[] All =
    [
        Route("GET /", Public),
        Route("GET /health", Public),
        Route("GET /ready", Public),
        Route("GET /docs", Public),
        Route("GET /openapi/{documentName=v1}.json", Public),
        Route("GET /console/{**file=}", Public),
        Route("GET /v1/session", Authenticated),
        Route("POST /v1/topics", Operators, """{"name":"$newTopic","partitions":1}""").Scoped(),
        Route("GET /v1/topics", Authenticated).With("topic"),
        Route("GET /v1/topic/stats", Authenticated).With("topic"),
        Route("GET /v1/topics/{topic}", AnyRole),
        Route("PATCH /v1/topics/{topic}", Operators, """{"maxAttempts":7}"""),
        Route("DELETE /v1/topics/{topic}", Operators),
        Route("GET /v1/deleted-topics", Authenticated).With("deletedTopic"),
        Route("POST /v1/deleted-topics/{topic=$deletedTopic}/restore", Operators, "{}"),
        Route("POST /v1/topics/{topic}/partitions", Operators, """{"total":2}"""),
        Route("POST /v1/topics/{topic}/publish", Producers, """{"value":"a"}"""),
        Route("POST /v1/topics/{topic}/batch", Producers, """{"messages":[{"value":"a"}]}"""),
        Route("POST /v1/producers", Authenticated, "{}"),
        Route("GET /v1/topics/{topic}/messages", Consumers),
        Route("GET /v1/topics/{topic}/partitions/{partition=0}/offsets", AnyRole),
        Route("GET /v1/topics/{topic}/partitions/{partition=0}/messages?offset=0", Consumers),
        Route("DELETE /v1/topics/{topic}/partitions/{partition=0}/messages?before=1", Operators),
        Route("GET /v1/topics/{topic}/partitions/{partition=0}/messages/{offset=0}/raw", Consumers),
        Route("GET /v1/topics/{topic}/partitions/{partition=0}/messages/{offset=0}/state", Consumers),
        Route("GET /v1/topics/{topic}/partitions/{partition=0}/messages/{offset=$encoded}/decoded", Consumers),
        Route("GET /v1/delay/stats", Authenticated).With("delayed"),
        Route("GET /v1/delay/stats?topic=$topic", AnyRole),
        Route("GET /v1/topics/{topic}/delayed", Consumers).With("delayed"),
        Route("GET /v1/topics/{topic}/delayed/{partition=0}/{offset=$delayed}", Consumers),
        Route("PATCH /v1/topics/{topic}/delayed/{partition=0}/{offset=$delayed}", Producers, """{"deliverAt":$later}"""),
        Route("DELETE /v1/topics/{topic}/delayed/{partition=0}/{offset=$delayed}", Producers),
        Route("GET /v1/topics/{topic}/delayed/{scheduleKey=reminder}", Consumers).With("delayed"),
        Route("PATCH /v1/topics/{topic}/delayed/{scheduleKey=reminder}", Producers, """{"deliverAt":$later}""").With("delayed"),
        Route("DELETE /v1/topics/{topic}/delayed/{scheduleKey=reminder}", Producers).With("delayed"),
        Route("POST /v1/schedules", Producers, """{"topic":"$topic","name":"new","every":"1d","message":{"value":"a"}}"""),
        Route("PUT /v1/schedules/{topic}/{schedule}", Producers, """{"every":"2h","message":{"value":"a"}}"""),
        Route("GET /v1/schedules", Authenticated).With("schedule"),
        Route("GET /v1/schedules?topic=$topic", Producers).With("schedule"),
        Route("GET /v1/schedules/next?every=1d", Authenticated),
        Route("GET /v1/schedules/{topic}/{schedule}", Producers),
        Route("GET /v1/schedules/{topic}/{schedule}/next", AnyRole),
        Route("DELETE /v1/schedules/{topic}/{schedule}", Producers),
        Route("POST /v1/groups/{group}/poll", Consumers, """{"topic":"$topic"}"""),
        Route("POST /v1/groups/{group}/ack", Consumers, """{"receipts":["$receipt"]}"""),
        Route("POST /v1/groups/{group}/nack", Consumers, """{"receipts":["$receipt"]}"""),
        Route("POST /v1/groups/{group}/reject", Consumers, """{"receipts":["$receipt"]}"""),
        Route("POST /v1/groups/{group}/visibility", Consumers, """{"receipts":["$receipt"],"visibilityMs":60000}"""),
        Route("POST /v1/groups/{group=$newGroup}/join", Consumers, """{"topics":["$topic"]}"""),
        Route("POST /v1/groups/{group=$memberGroup}/heartbeat", Consumers, """{"member":"$member","epoch":$memberEpoch}"""),
        Route("POST /v1/groups/{group=$memberGroup}/leave", Consumers, """{"member":"$member"}"""),
        Route("POST /v1/groups/{group=$idleGroup}/commit", Consumers, """{"offsets":[{"topic":"$topic","partition":0,"offset":1}]}"""),
        Route("POST /v1/groups/{group=$idleGroup}/reset-offsets", Operators, """{"topic":"$topic","to":"latest"}"""),
        Route("POST /v1/groups/{group}/pause", Operators, "{}"),
        Route("GET /v1/groups", Authenticated).With("group"),
        Route("GET /v1/groups/{group}", GroupReaders),
        Route("GET /v1/groups/{group}/leases", GroupReaders),
        Route("DELETE /v1/groups/{group=$idleGroup}", Operators),
        Route("GET /v1/reliability/stats", Authenticated).With("group"),
        Route("GET /v1/priority/stats", Authenticated).With("group"),
        Route("GET /v1/priority/stats?topic=$topic&group=$group", GroupReaders),
        Route("GET /v1/dead-letters", Authenticated).With("deadLetters"),
        Route("GET /v1/dead-letters/{topic=$deadLetters}", Consumers),
        Route("POST /v1/redrives", Processors, """{"topic":"$deadLetters","targetTopic":"$topic"}"""),
        Route("GET /v1/redrives", Authenticated).With("redrive"),
        Route("GET /v1/redrives/{redrive}", AnyRole).Hides("UNKNOWN_JOB"),
        Route("POST /v1/redrives/{redrive}/start", Processors, "{}").Hides("UNKNOWN_JOB"),
        Route("POST /v1/redrives/{redrive=$runningRedrive}/pause", Processors, "{}").Hides("UNKNOWN_JOB"),
        Route("DELETE /v1/redrives/{redrive}", Processors).Hides("UNKNOWN_JOB"),
        Route("GET /v1/traces", Authenticated).With("topic"),
        Route("GET /v1/traces/search?topic=$topic", Consumers),
        Route("GET /v1/traces/{traceId}", Authenticated).Scoped(),
        Route("POST /v1/producers/init", Producers, """{"transactionalId":"$newTransaction"}""").Scoped(),
        Route("POST /v1/producers/{producer}/heartbeat", Producers, """{"epoch":$epoch}"""),
        Route("POST /v1/transactions/begin", Producers, """{"transactionalId":"$transactionalId"}""").Scoped(),
        Route("POST /v1/transactions/publish", Producers, In("""{"topic":"$topic","value":"a"}""")),
        Route("POST /v1/transactions/add-partition", Producers, In("""{"topic":"$topic"}""")),
        Route("POST /v1/transactions/ack", Processors, In("""{"group":"$group","receipts":["$receipt"]}""")),
        Route("POST /v1/transactions/nack", Processors, In("""{"group":"$group","receipts":["$receipt"]}""")),
        Route("POST /v1/transactions/reject", Processors, In("""{"group":"$group","receipts":["$receipt"]}""")),
        Route(
            "POST /v1/transactions/offsets",
            Processors,
            In("""{"group":"$idleGroup","offsets":[{"topic":"$topic","partition":0,"offset":1}]}""")
        ),
        Route("POST /v1/transactions/commit", Producers, Transaction),
        Route("POST /v1/transactions/abort", Producers, Transaction),
        Route("GET /v1/transactions", Authenticated).With("transactionalId"),
        Route("GET /v1/transactions/{transactionalId}", TransactionReaders),
        Route("POST /v1/transactions/{transactionalId}/abort", Operators, "{}"),
        Route("GET /schemas/", Authenticated),
        Route("GET /schemas/{*rest=unknown}", Authenticated).Fails("404"),
        Route("GET /schemas/contexts", Authenticated),
        Route("GET /schemas/associations/resources/{*rest=orders}", Authenticated),
        Route("GET /schemas/subjects", Authenticated).With("subject"),
        Route("POST /schemas/subjects/{subject}", AnyRole, Schema).Read(),
        Route("DELETE /schemas/subjects/{subject}", Operators),
        Route("POST /schemas/subjects/{subject=$newSubject}/versions", SchemaWriters, """{"schema":"\"int\""}""").Scoped(),
        Route("GET /schemas/subjects/{subject}/versions", AnyRole),
        Route("GET /schemas/subjects/{subject}/versions/{version=1}", AnyRole),
        Route("DELETE /schemas/subjects/{subject}/versions/{version=1}", Operators),
        Route("GET /schemas/subjects/{subject}/versions/{version=1}/schema", AnyRole),
        Route("GET /schemas/subjects/{subject}/versions/{version=1}/referencedby", AnyRole),
        Route("POST /schemas/compatibility/subjects/{subject}/versions", AnyRole, Schema).Read().Scoped(),
        Route("POST /schemas/compatibility/subjects/{subject}/versions/{version=1}", AnyRole, Schema).Read(),
        Route("GET /schemas/schemas", Authenticated).With("subject"),
        Route("GET /schemas/schemas/types", Authenticated),
        Route("GET /schemas/schemas/ids/{id=$schemaId}", AnyRole).Hides("40403"),
        Route("GET /schemas/schemas/ids/{id=$schemaId}/schema", AnyRole).Hides("40403"),
        Route("GET /schemas/schemas/ids/{id=$schemaId}/subjects", AnyRole).Hides("40403"),
        Route("GET /schemas/schemas/ids/{id=$schemaId}/versions", AnyRole).Hides("40403"),
        Route("GET /schemas/schemas/guids/{guid}", AnyRole).Hides("40403"),
        Route("GET /schemas/config", Authenticated),
        Route("GET /schemas/mode", Authenticated),
        Route("GET /schemas/config/{subject=$configuredSubject}", AnyRole),
        Route("PUT /schemas/config/{subject}", Operators, """{"compatibility":"FULL"}""").Scoped(),
        Route("DELETE /schemas/config/{subject=$configuredSubject}", Operators),
        Route("GET /schemas/mode/{subject=$configuredSubject}", AnyRole),
        Route("PUT /schemas/mode/{subject}", Operators, """{"mode":"READONLY"}""").Scoped(),
        Route("DELETE /schemas/mode/{subject=$configuredSubject}", Operators),
        .. Call.OnCluster(
            Route("PUT /schemas/config", Operators, """{"compatibility":"BACKWARD"}"""),
            Route("DELETE /schemas/config", Operators),
            Route("PUT /schemas/mode", Operators, """{"mode":"READWRITE"}"""),
            Route("DELETE /schemas/mode", Operators),
            Route("GET /v1/transactions/stats", ClusterReaders).With("transactionalId"),
            Route("GET /v1/traces/stats", ClusterReaders),
            Route("GET /v1/admin/cluster", ClusterReaders),
            Route("GET /v1/admin/quorum", ClusterReaders),
            Route("GET /v1/admin/health", ClusterReaders).With("topic"),
            Route("GET /v1/admin/events", ClusterReaders).With("topic"),
            Route("GET /v1/admin/partitions", ClusterReaders).With("topic"),
            Route("GET /v1/admin/partitions?topic=$topic", ClusterReaders),
            Route("GET /v1/admin/brokers", ClusterReaders),
            Route("POST /v1/admin/brokers/{node}/drain", Operators, "{}").With("topic").Fails("INVALID_REPLICATION_FACTOR"),
            Route("POST /v1/admin/brokers/{node}/undrain", Operators, "{}"),
            Route("POST /v1/admin/brokers/{node}/promote", Operators, "{}"),
            Route("DELETE /v1/admin/brokers/{node}", Operators).Fails("PRECONDITION_FAILED"),
            Route("POST /v1/admin/reassignments/plan", ClusterReaders, """{"topics":["$topic"]}""").Read(),
            Route("POST /v1/admin/reassignments", Operators, """{"topics":["$topic"]}"""),
            Route("GET /v1/admin/reassignments", ClusterReaders),
            Route("PATCH /v1/admin/reassignments", Operators, """{"bytesPerSecond":100000000}"""),
            Route("DELETE /v1/admin/reassignments?topic=$topic", Operators),
            Route("POST /v1/admin/transfer-leader", Operators, """{"topic":"$topic","partition":0,"to":"$node"}"""),
            Route("POST /v1/admin/balance-leaders", Operators, "{}"),
            Route("POST /v1/admin/transfer-controller", Operators, """{"node":"$node"}"""),
            Route("GET /v1/admin/config", ClusterReaders),
            Route("PATCH /v1/admin/config", Operators, """{"set":[{"key":"log-level","value":"warning"}]}"""),
            Route("GET /v1/admin/rates", ClusterReaders),
            Route("GET /v1/admin/connections", ClusterReaders),
            Route("GET /v1/admin/diagnostics", Operators).With("group"),
            Route("GET /v1/admin/audit", Admin),
            Route("POST /v1/admin/keys", Admin, """{"user":"new"}"""),
            Route("GET /v1/admin/keys", Admin),
            Route("POST /v1/admin/keys/{key}/rotate", Admin, "{}"),
            Route("DELETE /v1/admin/keys/{key}", Admin),
            Route("POST /v1/admin/acls", Admin, """{"rules":[{"user":"$newTenant","actions":["describe"],"resource":"cluster"}]}"""),
            Route("GET /v1/admin/acls", Admin),
            Route("DELETE /v1/admin/acls/{rule}", Admin),
            Route("POST /v1/admin/acls/test", Admin, """{"user":"new","action":"describe","resource":"cluster"}"""),
            Route("POST /v1/tenants", Admin, """{"name":"$newTenant"}"""),
            Route("GET /v1/tenants", Admin),
            Route("DELETE /v1/tenants/{tenant}", Admin),
            Route("PATCH /v1/quotas", Admin, """{"tenant":"$tenant","maxTopics":1}"""),
            Route("GET /v1/quotas", Admin)
        ),
    ];

    /// <summary>Adds the fields of the scene's transaction to a body.</summary>
    private static string In(string body) => $"{Transaction[..^1]},{body[1..]}";

    private static Call Route(string route, Roles allowed, string? body = null)
    {
        string[] parts = route.Split(' ');
        string path = Parameter()
            .Replace(parts[1], static match =>
                match.Groups["value"].Success ? match.Groups["value"].Value : $"${match.Groups["name"].Value}"
            );
        return new Call(Parameter().Replace(route.Split('?')[0], "{${name}}"), allowed, valueOf => new RestRequest(
            parts[0],
            Request.Expand(path, name => Uri.EscapeDataString(valueOf(name))),
            body is null ? null : Request.Expand(body, valueOf)
        ))
        {
            IsRead = parts[0] == "GET",
        };
    }

    [GeneratedRegex("{(?<name>[^=}]+)(?:=(?<value>[^}]*))?}", RegexOptions.None, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex Parameter();
}
