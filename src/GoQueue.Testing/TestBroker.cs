using GoQueue.Client;
using GoQueue.Core;
using GoQueue.Server.Configuration;
using GoQueue.Server.Hosting;
using GoQueue.Server.Hosting.DataDirectory;
using GoQueue.Server.Runtime;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace GoQueue.Testing;

/// <summary>
/// An in-process broker for tests that runs the production server code. It listens on free loopback ports and stores its data in a
/// temporary directory, which is deleted on disposal. Any number of test brokers can run concurrently. All members are thread-safe.
/// </summary>
public sealed class TestBroker : IAsyncDisposable
{
    /// <summary>The minimum step when advancing the clock. Work due within one step may run together.</summary>
    private static readonly TimeSpan ShortestStep = TimeSpan.FromSeconds(1);

    /// <summary>Caps the step between schedule runs, because after a longer gap the broker does not catch up on every missed run.</summary>
    private static readonly TimeSpan LongestStepBetweenRuns = TimeSpan.FromMinutes(4);
    private static readonly TimeSpan DueWorkTimeout = TimeSpan.FromSeconds(30);

    private readonly string folder;
    private readonly BrokerClock clock;
    private readonly DataDirectoryClaim claim;
    private readonly ServerHost host;
    private readonly SemaphoreSlim advancing = new(1, 1);
    private int disposed;

    private TestBroker(string folder, BrokerClock clock, DataDirectoryClaim claim, ServerHost host)
    {
        this.folder = folder;
        this.clock = clock;
        this.claim = claim;
        this.host = host;
        Client = GoQueueClient.Connect(new GoQueueClientOptions { Address = GrpcAddress, Time = Time });
    }

    /// <summary>A client connected to this broker. It is disposed with the broker.</summary>
    public GoQueueClient Client { get; }

    /// <summary><c>host:port</c> for gRPC clients.</summary>
    public string GrpcAddress => host.Addresses.Grpc.ToString();

    /// <summary>The base address of the REST API.</summary>
    public Uri HttpAddress => new($"http://{host.Addresses.Http}");

    /// <summary>The address of the metrics endpoint.</summary>
    public Uri MetricsAddress => new($"http://{host.Addresses.Metrics}/metrics");

    /// <summary>
    /// The broker's wall clock. Pass it to your own clients (<see cref="GoQueueClientOptions.Time"/>) so that their message timestamps
    /// follow <see cref="AdvanceAsync"/>. Its timers run in real time.
    /// </summary>
    public TimeProvider Time => clock.Wall;

    /// <summary>Starts a broker, which accepts requests once this method completes.</summary>
    /// <exception cref="ArgumentException">A setting is unknown or out of range.</exception>
    public static async Task<TestBroker> StartAsync(TestBrokerOptions? options = null, CancellationToken cancellationToken = default)
    {
        options ??= new TestBrokerOptions();
        string folder = Directory.CreateTempSubdirectory("goqueue-").FullName;
        DataDirectoryClaim? claim = null;
        ServerHost? host = null;
        try
        {
            ServerOptions server = Configure(folder, options);
            BrokerClock clock = new(options.Now);
            claim = DataDirectoryClaim.Take(server, clock);
            host = ServerHost.Build(server, BrokerComposition.For(claim, server), options.Logging, new NodeClocks(clock.Wall, clock));
            await host.StartAsync(cancellationToken).ConfigureAwait(false);
            return new TestBroker(folder, clock, claim, host);
        }
        catch
        {
            await EndAsync(host, claim, folder).ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>
    /// Advances the broker's clock and waits for all work that becomes due: delayed and scheduled messages are delivered, expired leases
    /// are released, and timed-out transactions are aborted. Connections and group sessions run in real time and are not affected.
    /// </summary>
    /// <param name="time">The amount of time, which must not be negative.</param>
    /// <param name="cancellationToken">Cancels the call. The clock may already have advanced partway.</param>
    /// <exception cref="TimeoutException">The broker did not finish the due work within 30 s of real time.</exception>
    public async Task AdvanceAsync(TimeSpan time, CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(time, TimeSpan.Zero);
        TimeSpan shortest = TimeSpan.FromTicks(Math.Clamp(time.Ticks / 1000, ShortestStep.Ticks, LongestStepBetweenRuns.Ticks));
        await advancing.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            TimeSpan left = time;
            do
            {
                // Stop at each due time, so that follow-up work is scheduled relative to that time.
                TimeSpan untilNext = await WhenDoneAsync(cancellationToken).ConfigureAwait(false);
                TimeSpan step = untilNext > shortest ? untilNext : shortest;
                step = step < left ? step : left;
                clock.Advance(step);
                left -= step;
            } while (left > TimeSpan.Zero);

            await WhenDoneAsync(cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            advancing.Release();
        }
    }

    /// <summary>
    /// Connects a web application to this broker: <c>factory.WithWebHostBuilder(broker.ConfigureWebHost)</c>. It calls
    /// <see cref="ConfigureServices"/> and sets the connection string <c>goqueue</c>.
    /// </summary>
    public void ConfigureWebHost(IWebHostBuilder builder) =>
        builder.UseSetting("ConnectionStrings:goqueue", GrpcAddress).ConfigureServices(ConfigureServices);

    /// <summary>Makes <c>AddGoQueue</c> use this broker and its clock, instead of any configured address, credential and TLS files.</summary>
    public void ConfigureServices(IServiceCollection services) =>
        services.AddSingleton(new GoQueueClientOptions { Address = GrpcAddress, Time = Time });

    /// <summary>Stops the broker and deletes its data.</summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref disposed, 1) == 0)
        {
            await Client.DisposeAsync().ConfigureAwait(false);
            await EndAsync(host, claim, folder).ConfigureAwait(false);
            advancing.Dispose();
        }
    }

    private static ServerOptions Configure(string folder, TestBrokerOptions options)
    {
        string[] arguments =
        [
            "--data",
            folder,
            "--http-port",
            "0",
            "--grpc-port",
            "0",
            "--metrics-port",
            "0",
            "--peer-port",
            "0",
            "--shutdown-timeout",
            "1s",
            .. options.Settings.SelectMany(static setting => new[] { "--set", $"{setting.Key}={setting.Value}" }),
        ];
        ConfigurationOutcome outcome = ConfigurationLoader.Load(arguments, new Dictionary<string, string>(StringComparer.Ordinal));
        return outcome.Options ?? throw new ArgumentException(string.Join("; ", outcome.Problems), nameof(options));
    }

    private static async Task EndAsync(ServerHost? host, DataDirectoryClaim? claim, string folder)
    {
        if (host is not null)
        {
            await host.StopAsync().ConfigureAwait(false);
            await host.DisposeAsync().ConfigureAwait(false);
        }

        claim?.Dispose();
        Directory.Delete(folder, recursive: true);
    }

    /// <summary>Waits until all due work is done, and returns the time until the next work is due.</summary>
    private async Task<TimeSpan> WhenDoneAsync(CancellationToken cancellationToken)
    {
        UnixMillis now = UnixMillis.From(clock);
        long began = TimeProvider.System.GetTimestamp();
        UnixMillis? next;
        while ((next = host.NextDue(now)) is null)
        {
            if (TimeProvider.System.GetElapsedTime(began) > DueWorkTimeout)
            {
                throw new TimeoutException($"the broker has not finished the work that was due at {now}");
            }

            await Task.Delay(1, cancellationToken).ConfigureAwait(false);
        }

        return TimeSpan.FromMilliseconds(Math.Min(next.Value.Value - now.Value, (long)TimeSpan.FromDays(100_000).TotalMilliseconds));
    }
}
