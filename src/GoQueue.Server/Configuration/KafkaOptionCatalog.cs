namespace GoQueue.Server.Configuration;

/// <summary>The options that affect only Kafka clients.</summary>
internal static class KafkaOptionCatalog
{
    public static readonly Option<int> ExternalPort = OptionKinds.PortOrNone(
        "kafka-external-port",
        "Port of a second Kafka listener, whose clients receive the addresses in advertise.kafka-external. Set it on all nodes or on none."
    );

    public static readonly Option<TimeSpan> InitialRebalanceDelay = OptionKinds
        .Duration(
            "groups.initial-rebalance-delay",
            "3s",
            "0s",
            "5m",
            "How long the first rebalance of an empty group of classic Kafka consumers waits for another member."
        )
        .WhileRunning(static (options, value) => options.Broker.Groups.InitialRebalanceDelay = value);
}
