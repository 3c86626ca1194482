using System.Net;
using GoQueue.Core;
using GoQueue.Server.Configuration;
using GoQueue.Server.Observability;
using GoQueue.Server.Protocols.Grpc;
using GoQueue.Server.Runtime;
using GoQueue.Server.Security;
using GoQueue.Server.Security.Authentication;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace GoQueue.Server.Hosting;

/// <summary>
/// Hosts one node: its listeners, endpoints and broker. <see cref="StartAsync"/> opens the listeners first, so that health checks work
/// during recovery, and returns when the node is ready. <see cref="StopAsync"/> drains requests, then closes the broker.
/// </summary>
internal sealed class ServerHost : IAsyncDisposable
{
    private const double HandOverShare = 0.6;
    private const double DrainShare = 0.75;
    private const double LateShare = 0.8;
    private static readonly TimeSpan ShortestDrain = TimeSpan.FromMilliseconds(250);

    private readonly WebApplication app;
    private readonly BrokerFactory openBroker;
    private readonly ServerOptions options;
    private readonly NodeState state;
    private readonly TimeProvider time;
    private readonly ILogger log;
    private RunningBroker? broker;
    private ServerAddresses? addresses;

    private ServerHost(WebApplication app, ServerOptions options, BrokerFactory openBroker)
    {
        this.app = app;
        this.options = options;
        this.openBroker = openBroker;
        time = app.Services.GetRequiredService<TimeProvider>();
        state = app.Services.GetRequiredService<NodeState>();
        log = app.Services.GetRequiredService<ILoggerFactory>().CreateLogger("GoQueue.Server");
    }

    /// <summary>The bound addresses. Available after startup.</summary>
    public ServerAddresses Addresses => addresses ?? throw new InvalidOperationException("the node has not been started");

    /// <summary>Whether the listeners are open; the node may not be ready yet.</summary>
    public bool IsListening => addresses is not null;

    public IServiceProvider Services => app.Services;

    /// <summary>See <see cref="GoQueue.Broker.BrokerApi.NextDue"/>; for hosts that move the clock ahead.</summary>
    public UnixMillis? NextDue(UnixMillis time) => broker?.NextDue(time);

    /// <param name="logging">The logger factory, which outlives the host.</param>
    /// <param name="clocks">The clocks; null for the system clock.</param>
    public static ServerHost Build(ServerOptions options, BrokerFactory openBroker, ILoggerFactory logging, NodeClocks? clocks = null)
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions { ApplicationName = "goqueue-server" });
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => Listeners.Configure(kestrel, options));
        ServerServices.Add(builder.Services, options, clocks ?? NodeClocks.System);

        // The process handles signals and supplies the logger factory.
        builder.Services.AddSingleton<IHostLifetime, NoLifetime>();
        builder.Services.Replace(ServiceDescriptor.Singleton(logging));
        // Test hosts supply their own logger factory.
        builder.Services.AddSingleton((logging as RecordingLoggerFactory)?.Recent ?? new RecentLog());
        builder.Services.Replace(
            ServiceDescriptor.Singleton<IMemoryPoolFactory<byte>>(static all => new BlockPool(all.GetRequiredService<MemoryBudget>()))
        );
        builder.Services.Configure<HostOptions>(host => host.ShutdownTimeout = options.ShutdownTimeout);

        // Socket completions already run on the thread pool. Dispatching them again costs a thread switch in each direction.
        builder.Services.Configure<SocketTransportOptions>(static sockets => sockets.UnsafePreferInlineScheduling = true);
        builder.Services.Replace(
            ServiceDescriptor.Singleton<IConnectionListenerFactory>(static all => new DescriptorReservingTransport(
                ActivatorUtilities.CreateInstance<SocketTransportFactory>(all),
                FileDescriptorBudget.OfThisProcess(0).HighestOfConnection
            ))
        );

        WebApplication built = builder.Build();
        Pipelines.Map(built);
        return new ServerHost(built, options, openBroker);
    }

    public async Task StartAsync(CancellationToken cancellationToken)
    {
        if (options.Access.IsOn)
        {
            AdminKey admin = app.Services.GetRequiredService<AdminKey>();
            AccessLog.AdminKeyFile(log, admin);
        }

        await app.StartAsync(cancellationToken);
        addresses = BoundAddresses();
        app.Services.GetRequiredService<BoundListeners>().Addresses = addresses;
        try
        {
            broker = await openBroker(app.Services, cancellationToken);
        }
        catch (Exception failure) when (failure is not OperationCanceledException)
        {
            // A health check must not reach the services while the caller disposes them.
            using CancellationTokenSource timeout = new(ShortestDrain, time);
            await app.StopAsync(timeout.Token);
            throw;
        }

        addresses = addresses with { Peer = broker.PeerEndpoint };
        app.Services.GetRequiredService<BrokerPorts>().Open(broker);
        state.BecameReady();
        app.Services.GetRequiredService<NodeServing>().Report(serving: true);
    }

    /// <summary>
    /// Shuts the node down. Transfers leadership while still serving (for at most 60% of the timeout),
    /// drains until three quarters of the timeout, aborts remaining requests, then closes the broker. Fsyncs are never interrupted. Work
    /// that only speeds up the next startup is skipped if time runs out.
    /// </summary>
    public async Task StopAsync()
    {
        long began = time.GetTimestamp();
        state.BeganHandingOver(options.ShutdownTimeout * LateShare);
        if (broker?.HandOverAsync is { } handOver)
        {
            try
            {
                await handOver().WaitAsync(options.ShutdownTimeout * HandOverShare, time);
            }
            catch (TimeoutException)
            {
                // The successor may be shutting down too. The remaining time is needed to close the logs.
                Observability.Log.StopStepAbandoned(log, "the leadership transfer");
            }
        }

        state.BeganDraining();
        app.Services.GetRequiredService<NodeServing>().Report(serving: false);
        TimeSpan left = (options.ShutdownTimeout * DrainShare) - time.GetElapsedTime(began);
        using CancellationTokenSource timeout = new(left > ShortestDrain ? left : ShortestDrain, time);
        await app.StopAsync(timeout.Token);
        if (timeout.IsCancellationRequested)
        {
            Observability.Log.DrainTimedOut(log, time.GetElapsedTime(began).TotalSeconds);
        }

        if (Interlocked.Exchange(ref broker, null) is { } running)
        {
            await running.CloseAsync();
        }
    }

    public async ValueTask DisposeAsync() => await app.DisposeAsync();

    private ServerAddresses BoundAddresses()
    {
        // Kestrel reports addresses in the order in which the listeners were configured.
        IPEndPoint[] bound =
        [
            .. app
                .Services.GetRequiredService<IServer>()
                .Features.GetRequiredFeature<IServerAddressesFeature>()
                .Addresses.Select(ServerAddresses.Parse),
        ];
        return new ServerAddresses(bound[0], bound[1], bound[2], Peer: null)
        {
            Kafka = options.Listeners.KafkaPort is null ? null : bound[3],
            Sqs = options.Listeners.SqsPort is null ? null : bound[options.Listeners.KafkaPort is null ? 3 : 4],
            KafkaExternal = options.Listeners.KafkaExternalPort is null ? null : bound[options.Console.Port is null ? ^1 : ^2],
            Console = options.Console.Port is null ? null : bound[^1],
        };
    }

    private sealed class NoLifetime : IHostLifetime
    {
        public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
