namespace GoQueue.Server.Tests.Access.Matrix;

/// <summary>The callers of the access matrix, and the sets of them that a call admits.</summary>
[Flags]
internal enum Roles
{
    Admin = 1,
    Operator = 2,
    Producer = 4,
    Consumer = 8,
    Viewer = 16,
    ProducerAndConsumer = 32,

    /// <summary>A valid credential without a role or an ACL.</summary>
    NoRole = 64,

    /// <summary>No credential, or a revoked one.</summary>
    Anonymous = 128,

    Operators = Admin | Operator,
    ClusterReaders = Operators | Viewer,
    Producers = Admin | Producer | ProducerAndConsumer,
    Consumers = Admin | Consumer | ProducerAndConsumer,
    Processors = Admin | ProducerAndConsumer,
    SchemaWriters = Operators | Producers,
    GroupReaders = ClusterReaders | Consumers,
    TransactionReaders = ClusterReaders | Producers,
    AnyRole = ClusterReaders | Producers | Consumers,
    Authenticated = AnyRole | NoRole,
    Public = Authenticated | Anonymous,
}
