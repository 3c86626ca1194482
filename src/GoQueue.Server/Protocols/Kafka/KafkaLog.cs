namespace GoQueue.Server.Protocols.Kafka;

/// <summary>Log messages about connections of Kafka clients, ids 1320 to 1329.</summary>
internal static partial class KafkaLog
{
    [LoggerMessage(1320, LogLevel.Information, "Closed the connection of the Kafka client at {Remote}: {Reason}")]
    public static partial void ClientRefused(ILogger log, string remote, string reason);
}
