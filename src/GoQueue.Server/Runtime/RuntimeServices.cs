using GoQueue.Broker.Forwarding;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Producers;
using GoQueue.Broker.Registration;
using GoQueue.Broker.Topics;
using GoQueue.Core;
using GoQueue.Server.Configuration;

namespace GoQueue.Server.Runtime;

internal static class RuntimeServices
{
    /// <summary>Registers the node's options, clocks and state, and the interfaces of the broker, which opens later.</summary>
    public static void AddRuntime(this IServiceCollection services, ServerOptions options, NodeClocks clocks)
    {
        services.AddSingleton(options);
        services.AddSingleton(clocks);
        services.AddSingleton<AgreedTime>();
        services.AddSingleton<TimeProvider>(all => new AgreedClock(clocks.Calls, all.GetRequiredService<AgreedTime>()));
        services.AddSingleton(MemoryBudget.OfThisProcess());
        services.AddSingleton<NodeShortages>();
        services.AddSingleton<DiskMonitor>();
        services.AddSingleton<NodeState>();
        services.AddSingleton<BoundListeners>();
        services.AddSingleton<BrokerPorts>();
        services.AddSingleton<ITopicRequests>(static all => all.GetRequiredService<BrokerPorts>());
        services.AddSingleton<IPartitionRoutes>(static all => all.GetRequiredService<BrokerPorts>());
        services.AddSingleton<IMetadataView>(static all => all.GetRequiredService<BrokerPorts>());
        services.AddSingleton<IProducerRequests>(static all => all.GetRequiredService<BrokerPorts>());
        services.AddSingleton<Func<IDeletedTopicRequests>>(static all => () => all.GetRequiredService<BrokerPorts>().Api.DeletedTopics);
        services.AddSingleton<Func<IGroupRequests>>(static all => () => all.GetRequiredService<BrokerPorts>().Api.Groups);
    }
}
