using static GoQueue.Server.Tests.Access.Matrix.Roles;

namespace GoQueue.Server.Tests.Access.Matrix;

/// <summary>The gRPC methods of the access matrix, with requests in JSON. <c>$name</c> is a value of the <see cref="Scene"/>.</summary>
internal static class GrpcCalls
{
    private const string Transaction = """{"transaction":{"transactionalId":"$transactionalId","producerId":$producer,"epoch":$epoch}}""";
    private const string Receipt = """{"group":"$group","receipts":["$receipt"]}""";

    public static readonly Call[] All =
    [
        Method("/grpc.health.v1.Health/Check", Public).Read(),
        Method("/grpc.health.v1.Health/Watch", Public).Read(),
        Method("/grpc.reflection.v1.ServerReflection/ServerReflectionInfo", Public, """{"listServices":""}""").Read(),
        Method("/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo", Public, """{"listServices":""}""").Read(),

        Method("GoQueue/CreateTopic", Operators, """{"name":"$newTopic","partitions":1}""").Scoped(),
        Method("GoQueue/GetTopic", AnyRole, """{"name":"$topic"}""").Read(),
        Method("GoQueue/ListTopics", Authenticated).Read().With("topic"),
        Method("GoQueue/ListTopicStats", Authenticated).Read().With("topic"),
        Method("GoQueue/AlterTopic", Operators, """{"name":"$topic","settings":{"maxAttempts":7}}"""),
        Method("GoQueue/DeleteTopic", Operators, """{"name":"$topic"}"""),
        Method("GoQueue/ListDeletedTopics", Authenticated).Read().With("deletedTopic"),
        Method("GoQueue/RestoreTopic", Operators, """{"topic":"$deletedTopic"}"""),
        Method("GoQueue/AddPartitions", Operators, """{"name":"$topic","total":2}"""),
        Method("GoQueue/InitProducer", Authenticated),
        Method("GoQueue/Publish", Producers, """{"topic":"$topic","messages":[{"value":"YQ=="}]}"""),
        Method("GoQueue/Publish", Producers, In("""{"topic":"$topic","messages":[{"value":"YQ=="}]}""")),
        Method("GoQueue/PublishStream", Producers, $$"""{"topic":"$topic","batch":"{{Convert.ToBase64String(KafkaCalls.Batch())}}"}"""),
        Method("GoQueue/Fetch", Consumers, """{"topic":"$topic","offset":0}""").Read(),
        Method("GoQueue/Subscribe", Consumers, """{"topic":"$topic","offset":0,"maxMessages":1}""").Read(),
        Method("GoQueue/SearchMessages", Consumers, """{"topic":"$topic"}""").Read(),
        Method("GoQueue/GetOffsets", AnyRole, """{"topic":"$topic"}""").Read(),
        Method("GoQueue/DeleteMessages", Operators, """{"topic":"$topic"}"""),
        Method("GoQueue/GetMetadata", AnyRole, """{"topics":["$topic"]}""").Read().Scoped(),

        Method("Delayed/Publish", Producers, """{"topic":"$topic","messages":[{"message":{"value":"YQ=="},"deliverAtMs":$later}]}"""),
        Method("Delayed/List", Consumers, """{"topic":"$topic","maxMessages":10}""").Read().With("delayed"),
        Method("Delayed/Get", Consumers, """{"topic":"$topic","offset":$delayed}""").Read(),
        Method("Delayed/Cancel", Producers, """{"topic":"$topic","offset":$delayed}"""),
        Method("Delayed/Move", Producers, """{"topic":"$topic","offset":$delayed,"deliverAtMs":$later}"""),
        Method("Delayed/Describe", AnyRole, """{"topic":"$topic"}""").Read(),
        Method("Schedules/Create", Producers, """{"topic":"$topic","name":"new","rule":{"everyMs":86400000},"message":{"value":"YQ=="}}"""),
        Method("Schedules/List", Producers, """{"topic":"$topic"}""").Read().With("schedule"),
        Method("Schedules/Get", Producers, """{"topic":"$topic","name":"$schedule"}""").Read(),
        Method("Schedules/Delete", Producers, """{"topic":"$topic","name":"$schedule"}"""),
        Method("Schedules/Preview", Authenticated, """{"rule":{"everyMs":86400000},"maxRuns":1}""").Read(),

        Method("Groups/Poll", Consumers, """{"group":"$group","topics":["$topic"]}"""),
        Method("Groups/Ack", Consumers, Receipt),
        Method("Groups/Ack", Processors, In(Receipt)),
        Method("Groups/Nack", Consumers, Receipt),
        Method("Groups/Reject", Consumers, Receipt),
        Method("Groups/SetVisibility", Consumers, """{"group":"$group","receipts":["$receipt"],"visibilityMs":60000}"""),
        Method("Groups/Join", Consumers, """{"group":"$newGroup","topics":["$topic"]}"""),
        Method("Groups/Heartbeat", Consumers, """{"group":"$memberGroup","member":"$member","epoch":$memberEpoch}"""),
        Method("Groups/Leave", Consumers, """{"group":"$memberGroup","member":"$member"}"""),
        Method("Groups/Commit", Consumers, """{"group":"$idleGroup","offsets":[{"topic":"$topic","offset":1}]}"""),
        Method("Groups/List", Authenticated).Read().With("group"),
        Method("Groups/Describe", GroupReaders, """{"group":"$group"}""").Read(),
        Method("Groups/DescribeMessage", GroupReaders, """{"group":"$group","topic":"$topic"}""").Read(),
        Method("Groups/PriorityStats", Authenticated).Read().With("group"),
        Method("Groups/PriorityStats", GroupReaders, """{"group":"$group","topic":"$topic"}""").Read(),
        Method("Groups/Delete", Operators, """{"group":"$idleGroup"}"""),
        Method("Groups/ResetOffsets", Operators, """{"group":"$idleGroup","topic":"$topic","start":"GROUP_START_LATEST"}"""),
        Method("Groups/Pause", Operators, """{"group":"$group"}"""),

        Method("Redrives/Plan", Processors, """{"topic":"$deadLetters","targetTopic":"$topic"}"""),
        Method("Redrives/Start", Processors, """{"id":$redrive}""").Hides("UNKNOWN_JOB"),
        Method("Redrives/Pause", Processors, """{"id":$runningRedrive}""").Hides("UNKNOWN_JOB"),
        Method("Redrives/Cancel", Processors, """{"id":$redrive}""").Hides("UNKNOWN_JOB"),
        Method("Redrives/Get", AnyRole, """{"id":$redrive}""").Read().Hides("UNKNOWN_JOB"),
        Method("Redrives/List", Authenticated).Read().With("redrive"),
        Method("Traces/Get", Authenticated, """{"traceId":"$traceId"}""").Read().Scoped(),
        Method("Traces/Search", Consumers, """{"topic":"$topic"}""").Read(),

        Method("Transactions/Begin", Producers, """{"transactionalId":"$transactionalId"}""").Scoped(),
        Method("Transactions/Commit", Producers, Transaction),
        Method("Transactions/Abort", Producers, Transaction),
        Method("Transactions/AddPartitions", Producers, In("""{"partitions":[{"topic":"$topic"}]}""")),
        Method("Transactions/Heartbeat", Producers, """{"producerId":$producer,"epoch":$epoch}"""),
        Method("Transactions/List", Authenticated).Read().With("transactionalId"),
        Method("Transactions/Describe", TransactionReaders, """{"transactionalId":"$transactionalId"}""").Read(),
        Method("Transactions/Cancel", Operators, """{"transactionalId":"$transactionalId"}"""),

        Method("Schemas/Register", SchemaWriters, """{"subject":"$newSubject","text":"\"int\""}""").Scoped(),
        Method("Schemas/Check", AnyRole, """{"subject":"$subject","text":"\"int\""}""").Read().Scoped(),
        Method("Schemas/Get", AnyRole, """{"id":$schemaId}""").Read().Hides("UNKNOWN_SCHEMA"),
        Method("Schemas/Get", AnyRole, """{"subject":"$subject"}""").Read().Hides("UNKNOWN_SUBJECT"),
        Method("Schemas/List", Authenticated).Read().With("subject"),
        Method("Schemas/Delete", Operators, """{"subject":"$subject"}"""),
        Method("Schemas/SetCompatibility", Operators, """{"subject":"$subject","compatibility":"SCHEMA_COMPATIBILITY_NONE"}""").Scoped(),
        Method("Schemas/SetMode", Operators, """{"subject":"$subject","mode":"SCHEMA_MODE_READ_ONLY"}""").Scoped(),

        .. Call.OnCluster(
            Method("Schemas/SetCompatibility", Operators, """{"compatibility":"SCHEMA_COMPATIBILITY_BACKWARD"}"""),
            Method("Transactions/GetStats", ClusterReaders).Read().With("transactionalId"),
            Method("Traces/Describe", ClusterReaders),
            Method("Cluster/GetCluster", ClusterReaders),
            Method("Cluster/GetClusterHealth", ClusterReaders).Read().With("topic"),
            Method("Cluster/ListBrokers", ClusterReaders),
            Method("Cluster/ListPartitions", ClusterReaders).Read().With("topic"),
            Method("Cluster/ListPartitions", ClusterReaders, """{"topic":"$topic"}""").Read(),
            Method("Cluster/ListEvents", ClusterReaders).Read().With("topic"),
            Method("Cluster/PlanReassignment", ClusterReaders, """{"topics":["$topic"]}""").Read(),
            Method("Cluster/StartReassignment", Operators, """{"topics":["$topic"]}"""),
            Method("Cluster/GetReassignment", ClusterReaders),
            Method("Cluster/AlterReassignment", Operators, """{"bytesPerSecond":100000000}"""),
            Method("Cluster/CancelReassignment", Operators, """{"topics":["$topic"]}"""),
            Method("Cluster/TransferLeader", Operators, """{"topic":"$topic","to":"$node"}"""),
            Method("Cluster/BalanceLeaders", Operators),
            Method("Cluster/TransferController", Operators, """{"node":"$node"}"""),
            Method("Cluster/DrainBroker", Operators, """{"node":"$node"}""").With("topic").Fails("INVALID_REPLICATION_FACTOR"),
            Method("Cluster/UndrainBroker", Operators, """{"node":"$node"}"""),
            Method("Cluster/PromoteBroker", Operators, """{"node":"$node"}"""),
            Method("Cluster/RemoveBroker", Operators, """{"node":"$node"}""").Fails("PRECONDITION_FAILED"),
            Method("Nodes/ListSettings", ClusterReaders),
            Method("Nodes/AlterSettings", Operators, """{"set":[{"key":"log-level","value":"warning"}]}"""),
            Method("Nodes/ListConnections", ClusterReaders),
            Method("Nodes/GetRates", ClusterReaders),
            Method("Nodes/GetDiagnostics", Operators).Read().With("group"),
            Method("Access/CreateKey", Admin, """{"user":"new"}"""),
            Method("Access/ListKeys", Admin),
            Method("Access/RotateKey", Admin, """{"id":"$key"}"""),
            Method("Access/RevokeKey", Admin, """{"id":"$key"}"""),
            Method("Access/AddRules", Admin, """{"rules":[{"user":"$newTenant","actions":["describe"],"resource":"cluster"}]}"""),
            Method("Access/ListRules", Admin),
            Method("Access/RemoveRule", Admin, """{"id":$rule}"""),
            Method("Access/TestRules", Admin, """{"user":"new","action":"describe","resource":"cluster"}"""),
            Method("Tenants/Create", Admin, """{"name":"$newTenant"}"""),
            Method("Tenants/List", Admin),
            Method("Tenants/Delete", Admin, """{"name":"$tenant"}"""),
            Method("Tenants/SetQuota", Admin, """{"quota":{"tenant":"$tenant","maxTopics":1}}"""),
            Method("Tenants/ListQuotas", Admin)),
    ];

    /// <summary>Adds the scene's transaction to a request.</summary>
    private static string In(string request) => $"{Transaction[..^1]},{request[1..]}";

    private static Call Method(string method, Roles allowed, string request = "{}")
    {
        string name = method.StartsWith('/') ? method : $"/goqueue.v1.{method}";
        return new Call(name, allowed, valueOf => new GrpcRequest(name, Request.Expand(request, valueOf)));
    }
}
