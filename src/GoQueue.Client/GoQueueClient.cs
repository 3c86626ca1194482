using GoQueue.Client.Groups;
using GoQueue.Client.Producing;
using GoQueue.Client.Topics;
using GoQueue.Client.Transport;

namespace GoQueue.Client;

/// <summary>
/// The entry point to a cluster. Create one client per process and cluster, and share it; it is thread-safe. The client discovers the nodes
/// and partition leaders and follows leader changes. Producers and consumers have their own connections. Dispose them before the client.
/// </summary>
public sealed class GoQueueClient : IGoQueueClient, IAsyncDisposable
{
    private readonly GoQueueClientOptions options;
    private readonly ClusterCaller caller;
    private readonly TopicCatalog catalog;
    private int disposed;

    private GoQueueClient(GoQueueClientOptions options, IReadOnlyList<Uri> addresses)
    {
        this.options = options;
        caller = new ClusterCaller(options, new ClusterNodes(options, addresses));
        Admin = new GoQueueAdmin(caller);
        Cluster = new GoQueueClusterAdmin(caller);
        Nodes = new GoQueueNodeAdmin(caller, Cluster);
        Access = new GoQueueAccessAdmin(caller);
        Tenants = new GoQueueTenantAdmin(caller);
        Tiering = new GoQueueTiering(caller);
        Monitoring = new GoQueueMonitoring(caller);
        Backups = new GoQueueBackups(caller);
        Groups = new GoQueueGroupAdmin(caller);
        Jobs = new GoQueueJobs(this, caller, options);
        Messages = new GoQueueMessages(caller);
        DeadLetters = new GoQueueDeadLetters(this, options);
        Redrives = new GoQueueRedrives(caller, options.Time);
        Delayed = new GoQueueDelayed(caller);
        Schedules = new GoQueueSchedules(caller);
        Schemas = new GoQueueSchemas(caller);
        Transactions = new GoQueueTransactions(caller, options, CreateProducer);
        Traces = new GoQueueTraces(caller);
        catalog = new TopicCatalog(caller, options);
    }

    /// <summary>Manages topics and offsets.</summary>
    public GoQueueAdmin Admin { get; }

    /// <summary>Manages nodes, replicas and leaders.</summary>
    public GoQueueClusterAdmin Cluster { get; }

    /// <summary>Reads node status and manages dynamic settings.</summary>
    public GoQueueNodeAdmin Nodes { get; }

    /// <summary>Manages API keys and ACLs.</summary>
    public GoQueueAccessAdmin Access { get; }

    /// <summary>Manages tenants and quotas. Requires the admin role.</summary>
    public GoQueueTenantAdmin Tenants { get; }

    /// <summary>Inspects tiered topics and the object store.</summary>
    public GoQueueTiering Tiering { get; }

    /// <summary>Consumer activity, partition statistics and the history of the last hour.</summary>
    public GoQueueMonitoring Monitoring { get; }

    /// <summary>Exports and imports the stored state of the cluster. Requires the admin role.</summary>
    public GoQueueBackups Backups { get; }

    /// <summary>Describes consumer groups and manages their offsets.</summary>
    public GoQueueGroupAdmin Groups { get; }

    /// <summary>Enqueues, lists, retries, dead-letters and cancels the single jobs of a shared group.</summary>
    public GoQueueJobs Jobs { get; }

    /// <summary>Searches messages without consuming them.</summary>
    public GoQueueMessages Messages { get; }

    /// <summary>Reads and redrives dead-lettered messages.</summary>
    public GoQueueDeadLetters DeadLetters { get; }

    /// <summary>Redrives dead-lettered messages as cluster jobs.</summary>
    public GoQueueRedrives Redrives { get; }

    /// <summary>Publishes and manages delayed messages.</summary>
    public GoQueueDelayed Delayed { get; }

    /// <summary>Manages recurring schedules.</summary>
    public GoQueueSchedules Schedules { get; }

    /// <summary>The schema registry.</summary>
    public GoQueueSchemas Schemas { get; }

    /// <summary>Runs transactions, which apply publishes, acknowledgements and offset commits atomically.</summary>
    public GoQueueTransactions Transactions { get; }

    /// <summary>Queries message traces.</summary>
    public GoQueueTraces Traces { get; }

    /// <summary>Creates a client without connecting. The first call opens a connection and reports any connection error.</summary>
    /// <exception cref="ArgumentException">
    /// An option is out of range, or a TLS file is unusable. The message explains how to fix it.
    /// </exception>
    public static GoQueueClient Connect(GoQueueClientOptions options)
    {
        IReadOnlyList<Uri> addresses = options.Validate();
        return new GoQueueClient(options.WithFilesRead(), addresses);
    }

    /// <summary>
    /// Creates a client from an address or a connection string; see <see cref="GoQueueClientOptions.Parse"/>.
    /// </summary>
    public static GoQueueClient Connect(string address) =>
        Connect(address.Contains('=') ? GoQueueClientOptions.Parse(address) : new GoQueueClientOptions { Address = address });

    /// <summary>Creates a <see cref="GoQueueProducer"/>. Dispose it to send its buffered messages.</summary>
    /// <param name="producer">The options, or null for the defaults.</param>
    /// <exception cref="ArgumentException">An option is out of range. The message lists all invalid options.</exception>
    public GoQueueProducer CreateProducer(ProducerOptions? producer = null)
    {
        ObjectDisposedException.ThrowIf(Volatile.Read(ref disposed) != 0, this);
        ProducerOptions checkedOptions = producer ?? new ProducerOptions();
        checkedOptions.Validate();
        return new GoQueueProducer(new ProducerContext(options, checkedOptions, Admin, catalog, caller.Nodes));
    }

    /// <summary>Creates a <see cref="GoQueueConsumer"/>. It reads nothing until it is enumerated.</summary>
    /// <exception cref="ArgumentException">An option is out of range. The message lists all invalid options.</exception>
    public GoQueueConsumer CreateConsumer(ConsumerOptions consumer)
    {
        ObjectDisposedException.ThrowIf(Volatile.Read(ref disposed) != 0, this);
        consumer.Validate();
        return new GoQueueConsumer(options, consumer, Admin, catalog, caller.Nodes);
    }

    /// <summary>
    /// Creates a <see cref="GoQueueGroupConsumer"/>, which shares the messages of topics with the other consumers of its group. It receives
    /// nothing until it is enumerated or run.
    /// </summary>
    /// <exception cref="ArgumentException">An option is out of range. The message lists all invalid options.</exception>
    public GoQueueGroupConsumer CreateGroupConsumer(GroupConsumerOptions consumer)
    {
        ObjectDisposedException.ThrowIf(Volatile.Read(ref disposed) != 0, this);
        consumer.Validate();
        return new GoQueueGroupConsumer(new GroupContext(options, consumer, catalog, caller) { Transactions = Transactions });
    }

    /// <summary>
    /// Closes the connections used for administrative calls. Dispose producers and consumers separately, before the client.
    /// </summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref disposed, 1) == 0)
        {
            await Jobs.CloseAsync().ConfigureAwait(false);
            await Transactions.CloseAsync().ConfigureAwait(false);
            await catalog.DisposeAsync().ConfigureAwait(false);
            caller.Dispose();
        }
    }

    IGoQueueAdmin IGoQueueClient.Admin => Admin;

    IGoQueueGroupAdmin IGoQueueClient.Groups => Groups;

    IGoQueueJobs IGoQueueClient.Jobs => Jobs;

    IGoQueueDeadLetters IGoQueueClient.DeadLetters => DeadLetters;

    IGoQueueDelayed IGoQueueClient.Delayed => Delayed;

    IGoQueueSchedules IGoQueueClient.Schedules => Schedules;

    IGoQueueSchemas IGoQueueClient.Schemas => Schemas;

    IGoQueueTransactions IGoQueueClient.Transactions => Transactions;

    IGoQueueRedrives IGoQueueClient.Redrives => Redrives;

    IGoQueueTraces IGoQueueClient.Traces => Traces;

    IGoQueueMessages IGoQueueClient.Messages => Messages;

    IGoQueueProducer IGoQueueClient.CreateProducer(ProducerOptions? producer) => CreateProducer(producer);

    IGoQueueConsumer IGoQueueClient.CreateConsumer(ConsumerOptions consumer) => CreateConsumer(consumer);

    IGoQueueGroupConsumer IGoQueueClient.CreateGroupConsumer(GroupConsumerOptions consumer) => CreateGroupConsumer(consumer);
}
