using GoQueue.Server.Protocols.OpenApi;
using static GoQueue.Server.Protocols.OpenApi.CommonDocs;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Node;

/// <summary>OpenAPI descriptions of the per-node endpoints under <c>/v1/admin</c>.</summary>
internal static class NodeDocs
{
    private const string Tag = "Node";

    private const string SettingExample = """
        {"node":"n1","settings":[{"key":"log-level","value":"debug","source":"cluster",
          "given":[{"source":"default","value":"information","place":""},{"source":"flag","value":"warning","place":"--log-level"},{"source":"cluster","value":"debug","place":""}],
          "changesWhileRunning":true,"ofCluster":false,"allowed":"trace, debug, information, warning, error, critical, none","summary":"Minimum log level.","problem":null}]}
        """;

    public static readonly EndpointDoc Settings = new(
        "Get the settings of this node",
        "Returns the effective value of every setting and all configured values, lowest precedence first. Query each node separately.",
        Tag,
        [new(200, typeof(V1.ListSettingsResponse), SettingExample), Fails(400), Fails(503)]
    )
    {
        Parameters = [new("key", "string", "Only this setting.", "log-level")],
    };

    public static readonly EndpointDoc Rates = new(
        "Get rates for the last hour",
        "Returns the activity of this node in 10-second intervals.",
        Tag,
        [
            new(
                200,
                typeof(RatesAnswer),
                """{"node":"n1","diskFreeBytes":90000000000,"diskBytes":250000000000,"endMs":1767225600000,"stepMs":10000,"series":{"messagesIn":[120,118],"messagesDelivered":[118,119],"bytesIn":[9000,8900],"bytesOut":[9000,9000],"refusals":[0,0],"deadLetters":[0,0]}}"""
            ),
            Fails(503),
        ]
    );

    public static readonly EndpointDoc Audit = new(
        "Get the audit log",
        "Returns the latest administrative operations and denied requests that this node has recorded (audit.file), newest first.",
        Tag,
        [
            new(
                200,
                typeof(AuditAnswer),
                """{"recorded":true,"entries":[{"time":"2026-01-31T12:00:00Z","user":"ann","credential":"key","address":"10.0.0.7","client":"","act":"DELETE /v1/topics/{topic}","on":["topic orders"],"result":"ok"}]}"""
            ),
            Fails(400),
        ]
    )
    {
        Parameters = [new("limit", "integer", "Maximum entries, up to 1000. Default 100.", "100")],
    };

    public static readonly EndpointDoc AlterSettings = new(
        "Change settings",
        "Sets and unsets settings atomically, for all nodes or for one node. Returns when the change is committed and applied on "
            + "this node; other nodes apply it shortly afterwards. Settings that require a restart are rejected.",
        Tag,
        [new(200, typeof(V1.AlterSettingsResponse), SettingExample), Fails(400), Fails(404), Fails(503)]
    )
    {
        Body = new Takes(
            typeof(V1.AlterSettingsRequest),
            """{"set":[{"key":"log-level","value":"debug"}],"unset":["http.idle-timeout"]}"""
        ),
    };

    public static readonly EndpointDoc Connections = new(
        "List connections to this node",
        "Returns client connections, oldest first. Query each node separately. Byte counts come from the operating system and are "
            + "null if it does not report them.",
        Tag,
        [
            new(
                200,
                typeof(V1.ListConnectionsResponse),
                """
                {"node":"n1","connections":[{"listener":"grpc","address":"10.0.0.7:51432","client":"billing","user":null,"sinceMs":1767225600000,
                 "receivedBytes":1048576,"sentBytes":20480,"requests":3,"subscriptions":2}],"total":1}
                """
            ),
            Fails(400),
        ]
    )
    {
        Parameters = [new("limit", "integer", "Maximum connections, up to 10000. Default 1000.", "100")],
    };

    public static readonly EndpointDoc Diagnostics = new(
        "Get diagnostics of this node",
        "Returns the version, threads, metrics and latest log lines for a bug report. The response contains no messages, keys or "
            + "secrets. goqueue debug bundle collects diagnostics from all nodes.",
        Tag,
        [
            new(
                200,
                typeof(V1.GetDiagnosticsResponse),
                """
                {"node":"n1","version":"1.0.0","runtime":".NET 10.0.0","system":"Debian GNU/Linux 12 X64","processors":8,"startedMs":1767225600000,"nowMs":1767229200000,
                 "threads":[{"id":17,"name":"committer","state":"wait","cpuMs":8120}],"metrics":"goqueue_build_info 1","log":["2026-01-01T00:00:00.000Z INF GoQueue.Server: Node n1 is ready"]}
                """
            ),
            Fails(400),
        ]
    )
    {
        Parameters = [new("logLines", "integer", "Maximum log lines, up to 2000. Default 2000.", "200")],
    };

    public static readonly EndpointDoc Liveness = new(
        "Liveness",
        "Liveness check. Returns 200 whenever the process responds, with the node's resource shortages and its view of the cluster.",
        "Health",
        [new(200, typeof(HealthAnswer))]
    );

    public static readonly EndpointDoc Readiness = new(
        "Readiness",
        "Readiness check. Returns 200 while the node accepts requests. Returns 503 while the node recovers, joins its cluster "
            + "or catches up after a start, while it is fenced or out of memory, and during shutdown.",
        "Health",
        [new(200, typeof(HealthAnswer)), new(503, typeof(HealthAnswer))]
    );

    public static readonly EndpointDoc Activity = new(
        "Activity",
        "Region check. Returns 200 while the node is ready and its cluster is active. Returns 503 on a standby, and while the cluster "
            + "is passive, frozen, superseded or being restored.",
        "Health",
        [new(200, typeof(HealthAnswer)), new(503, typeof(HealthAnswer))]
    );

    public static readonly EndpointDoc Index = new("Index", "Index of the endpoints.", "Health", [new(200, typeof(IndexAnswer))]);
}
