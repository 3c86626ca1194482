using System.CommandLine;
using System.Diagnostics;
using System.Globalization;
using System.Net;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;
using GoQueue.Cli.Output;
using GoQueue.Cli.Values;

namespace GoQueue.Cli.Dev;

/// <summary><c>goqueue dev</c>: starts a local broker or cluster.</summary>
internal sealed class DevCommand
{
    private const int DefaultHttpPort = 8080;
    private const int DefaultKafkaPort = 9092;
    private const int DefaultSqsPort = 9324;
    private const int DefaultMetricsPort = 9090;
    private const int DefaultPeerPort = 7000;
    private const int MaxNodes = 9;

    // 128 + SIGKILL.
    private const int KilledCode = 137;

    // A log of some size takes a while to check after a crash; silence for longer than this would look like a hang.
    private static readonly TimeSpan SlowStartNoticeDelay = TimeSpan.FromSeconds(5);

    // Long enough to look at a cluster without one of its nodes.
    private static readonly TimeSpan DefaultRestartDelay = TimeSpan.FromSeconds(20);

    private readonly Option<string?> data = OptionOf.Text(
        "--data",
        "Data directory, created if necessary. Default: ./goqueue-data.",
        "DIR"
    );
    private readonly Option<bool> ephemeral = OptionOf.Flag(
        "--ephemeral",
        "Store the data in a temporary directory that is deleted on exit."
    );
    private readonly Option<long?> nodes = OptionOf.Whole("--nodes", [], "Number of nodes to start. Default: 1.", "COUNT", 1, MaxNodes);
    private readonly Option<TimeSpan?> restartAfter = OptionOf.Duration(
        "--restart-after",
        "With --nodes: delay before a node that has exited is restarted. Default: 20s."
    );
    private readonly Option<long?> httpPort = OptionOf.Whole(
        "--http-port",
        [],
        "HTTP port; 0 selects a free port. Default: 8080, or a free port if 8080 is in use.",
        "PORT",
        0,
        65535
    );
    private readonly Option<long?> grpcPort = OptionOf.Whole(
        "--grpc-port",
        [],
        "gRPC port; 0 selects a free port. Default: 9000, or a free port if 9000 is in use.",
        "PORT",
        0,
        65535
    );
    private readonly Option<long?> kafkaPort = OptionOf.Whole(
        "--kafka-port",
        [],
        $"Kafka port; 0 selects a free port. Default: {DefaultKafkaPort}, or a free port if {DefaultKafkaPort} is in use or --http-port is 0.",
        "PORT",
        0,
        65535
    );
    private readonly Option<long?> sqsPort = OptionOf.Whole(
        "--sqs-port",
        [],
        $"Amazon SQS port; 0 selects a free port. Default: {DefaultSqsPort}, or a free port if {DefaultSqsPort} is in use "
            + "or --http-port is 0.",
        "PORT",
        0,
        65535
    );
    private readonly Option<long?> metricsPort = OptionOf.Whole(
        "--metrics-port",
        [],
        "Metrics port; 0 selects a free port. Default: 9090, or a free port if 9090 is in use.",
        "PORT",
        0,
        65535
    );
    private readonly Option<string?> bind = OptionOf.Text(
        "--bind",
        "Address to listen on. Default: 127.0.0.1 (this machine only).",
        "ADDRESS"
    );
    private readonly Option<bool> secure = OptionOf.Flag(
        "--secure",
        "Enable TLS and authentication. Creates certificates and an admin key next to the data directory, and a context that uses them."
    );
    private readonly Option<bool> logs = OptionOf.Flag("--logs", "Print the server log on standard error. Add --verbose for debug level.");
    private readonly Argument<string[]> serverArguments = new("server-arguments")
    {
        Description = "Additional arguments for goqueue-server, after --.",
        Arity = ArgumentArity.ZeroOrMore,
        DefaultValueFactory = _ => [],
    };

    private DevSecurity? security; // set once per run

    public static void AddTo(CommandTree tree)
    {
        DevCommand dev = new();
        tree.Add(
            null,
            new Command("dev", "Start a local broker or cluster for development.")
            {
                dev.data,
                dev.ephemeral,
                dev.nodes,
                dev.restartAfter,
                dev.httpPort,
                dev.grpcPort,
                dev.kafkaPort,
                dev.sqsPort,
                dev.metricsPort,
                dev.bind,
                dev.secure,
                dev.logs,
                dev.serverArguments,
            },
            new CommandText(
                "The command starts the goqueue-server next to goqueue (or the one named by GOQUEUE_SERVER_EXE), prints its addresses, and "
                    + "exits with the server's exit code. The first Ctrl-C shuts the server down gracefully, and the second stops it "
                    + "immediately. With -o json, the command prints one JSON line instead of the welcome text.\n\n"
                    + "With --nodes, the servers n1, n2, ... form a cluster. Each node uses its own subdirectory of the data directory, and "
                    + "port numbers count up from the specified ones. On shutdown, the nodes stop one at a time. If a node exits or is killed, "
                    + "the others keep running and the node is restarted after --restart-after.",
                ("goqueue dev", "start a broker on the default ports with data in ./goqueue-data"),
                ("goqueue dev --nodes 3", "start a three-node cluster; kill a node to see failover and recovery"),
                ("goqueue dev --secure --nodes 3", "start a cluster with TLS and authentication, and create a context for it"),
                (
                    "goqueue dev --ephemeral --http-port 0 --grpc-port 0 --metrics-port 0 -o json",
                    "start a temporary broker on free ports for a test script"
                ),
                ("goqueue dev --logs --verbose", "show the server log at debug level"),
                ("goqueue dev --logs -- --config broker.yaml", "show the server log and pass an argument to the server")
            ),
            dev.RunAsync
        );
    }

    private async Task<ExitCode> RunAsync(Session session)
    {
        session.Exclusive(data, ephemeral);
        if (!IPAddress.TryParse(session.Get(bind) ?? "127.0.0.1", out IPAddress? address))
        {
            throw CommandFailure.Usage(
                $"'{session.Get(bind)}' is not an IP address",
                "use --bind 127.0.0.1 for this machine only, or --bind 0.0.0.0 for all interfaces"
            );
        }

        ServerExecutable executable = ServerExecutable.Find(session.Environment.BaseDirectory, session.Environment.Variable);
        bool temporary = session.Get(ephemeral);
        string folder = temporary
            ? Directory.CreateTempSubdirectory("goqueue-dev-").FullName
            : Path.GetFullPath(session.Get(data) ?? "goqueue-data");
        try
        {
            PortChoice ports = new(address);
            int count = (int)(session.Get(nodes) ?? 1);
            security = session.Get(secure) ? DevSecurity.Prepare(folder, address, session.Environment.Time) : null;
            if (count > 1)
            {
                return await RunClusterAsync(session, executable, address, ports, folder, count, temporary);
            }

            DevNodePlan plan = Plan("node-1", folder, 0, ports, session) with { PeerPort = 0 };
            PrintPortNotices(session, ports);
            string[] arguments = [.. Arguments(plan, address, session)];
            using DevServer server = await StartAsync(
                session,
                executable,
                [.. arguments, .. DevClusterSecret.PrepareSqs(folder, arguments, session.Environment.Variable)],
                session.Get(logs) ? session.Notices.Info : null
            );
            return await FollowAsync(session, server, folder, temporary);
        }
        finally
        {
            if (temporary)
            {
                DeleteQuietly(folder);
                File.Delete(DevClusterSecret.SqsFileOf(folder));
                if (security is not null)
                {
                    security.ForgetContext(session.Environment.Variable);
                    DeleteQuietly(security.Folder);
                }
            }
        }
    }

    private async Task<ExitCode> RunClusterAsync(
        Session session,
        ServerExecutable executable,
        IPAddress address,
        PortChoice ports,
        string folder,
        int count,
        bool temporary
    )
    {
        // Peer ports must be known before the servers start, so they are chosen here.
        bool isAnyPort = session.Get(httpPort) == 0;
        List<DevNodePlan> plans = [];
        for (int i = 0; i < count; i++)
        {
            string id = $"n{i + 1}";
            plans.Add(
                Plan(id, Path.Combine(folder, id), i, ports, session) with
                {
                    PeerPort = ports.ChooseKnown("peers", isAnyPort ? 0 : DefaultPeerPort + i),
                }
            );
        }

        PrintPortNotices(session, ports);
        IPAddress reached =
            address.Equals(IPAddress.Any) ? IPAddress.Loopback
            : address.Equals(IPAddress.IPv6Any) ? IPAddress.IPv6Loopback
            : address;
        string peers = string.Join(',', plans.Select(plan => $"{plan.Id}={new IPEndPoint(reached, plan.PeerPort)}"));
        string[] secret = DevClusterSecret.Prepare(folder, [.. Arguments(plans[0], address, session)], session.Environment.Variable);
        string[] sqs = DevClusterSecret.PrepareSqs(folder, [.. Arguments(plans[0], address, session)], session.Environment.Variable);
        using DevCluster cluster = await DevCluster.StartAsync(plans, Start);
        return await FollowAsync(session, cluster, Start, folder, temporary);

        Task<DevServer> Start(DevNodePlan plan)
        {
            string[] membership = ["--node-id", plan.Id, "--peers", peers, .. secret, .. sqs];
            Action<string>? log = session.Get(logs) ? line => session.Notices.Info($"{plan.Id} {line}") : null;
            return StartAsync(session, executable, [.. membership, .. Arguments(plan, address, session)], log);
        }
    }

    private async Task<ExitCode> FollowAsync(
        Session session,
        DevCluster cluster,
        Func<DevNodePlan, Task<DevServer>> start,
        string folder,
        bool temporary
    )
    {
        Task asked = Task.Delay(Timeout.InfiniteTimeSpan, session.Environment.Time, session.Cancel);
        Task first = await Task.WhenAny(
            cluster.Ready,
            cluster.EndOfStart,
            asked,
            Task.Delay(SlowStartNoticeDelay, session.Environment.Time)
        );
        if (first != cluster.EndOfStart && !cluster.Ready.IsCompleted && !asked.IsCompleted)
        {
            session.Notices.Info(
                "the cluster is still starting; after a crash, each server recovers its log first"
                    + (session.Get(logs) ? string.Empty : " (--logs shows more)")
            );
            await Task.WhenAny(cluster.Ready, cluster.EndOfStart, asked);
        }

        if (cluster.Ready.IsCompletedSuccessfully)
        {
            KeepContext(session, await cluster.Ready);
            session.Streams.WriteText(
                ClusterWelcome.Text(
                    ProgramName.Find(session.Environment),
                    cluster.Nodes,
                    await cluster.Ready,
                    folder,
                    temporary,
                    session.Format == OutputFormat.Table,
                    security
                )
            );
            session.Streams.Output.Flush();
            Task[] keepers = [.. cluster.Nodes.Select(node => KeepAsync(session, cluster, node, start, asked))];
            await await Task.WhenAny(keepers); // a keeper ends only on shutdown or when a restart fails
            await Task.WhenAll(keepers);
        }

        if (!session.Interruption.Happened)
        {
            DevNode gone = cluster.Nodes.First(node => node.Server.Ended.IsCompleted);
            session.Notices.Info($"node {gone.Plan.Id} failed to start; stopping the other nodes");
            Explain(session, gone.Server, await gone.Server.Ended, started: gone.Server.Ready.IsCompleted);
            await cluster.StopAsync(session.Interruption);
            return await gone.Server.Ended is not 0 and int code ? (ExitCode)code : ExitCode.Refused;
        }

        ExitCode end = await cluster.StopAsync(session.Interruption);
        session.Notices.Info(temporary ? "stopped; the data was deleted" : $"stopped; the data is kept in {folder}");
        return end;
    }

    /// <summary>
    /// Restarts a node on the same ports, after a delay, whenever it exits. Runs until <paramref name="asked"/> completes.
    /// </summary>
    private async Task KeepAsync(Session session, DevCluster cluster, DevNode node, Func<DevNodePlan, Task<DevServer>> start, Task asked)
    {
        TimeSpan pause = session.Get(restartAfter) ?? DefaultRestartDelay;
        DevNodePlan plan = node.Plan.On(await node.Server.Ready);
        while (await Task.WhenAny(node.Server.Ended, asked) != asked && !asked.IsCompleted)
        {
            int code = await node.Server.Ended;
            bool isKilled = code == KilledCode;
            if (!isKilled)
            {
                Explain(session, node.Server, code, started: node.Server.Ready.IsCompleted);
            }

            string end = $"node {plan.Id} {(isKilled ? "was killed" : "exited")} (process {node.Server.ProcessId})";
            if (!node.Server.Ready.IsCompleted)
            {
                session.Notices.Info($"{end}; it is not restarted because it failed during startup");
                await asked;
                return;
            }

            session.Notices.Info($"{end}; the other nodes keep running, and it restarts in {DurationText.Format(pause)}");
            if (cluster.Nodes.FirstOrDefault(other => !other.Server.Ended.IsCompleted) is { } living)
            {
                session.Notices.Info(
                    $"  check the cluster: {ProgramName.Find(session.Environment)} cluster "
                        + $"health{security?.ContextOption ?? $" --server {(await living.Server.Ready).Grpc}"}"
                );
            }

            if (await Task.WhenAny(Task.Delay(pause, session.Environment.Time), asked) == asked)
            {
                return;
            }

            node.Replace(await start(plan));
            if (await Task.WhenAny(node.Server.Ready, node.Server.Ended, asked) == node.Server.Ready)
            {
                session.Notices.Info($"node {plan.Id} restarted (process {node.Server.ProcessId})");
            }
        }
    }

    private static Task<DevServer> StartAsync(
        Session session,
        ServerExecutable executable,
        IEnumerable<string> arguments,
        Action<string>? log
    )
    {
        ProcessStartInfo start = executable.Start(arguments);
        start.Environment.TryAdd("GOQUEUE_CONSOLE_MODE", "write"); // server arguments take precedence
        if (session.Verbose)
        {
            start.Environment.TryAdd("GOQUEUE_LOG_LEVEL", "debug"); // server arguments take precedence
        }

        return DevServer.StartAsync(start, log);
    }

    /// <summary>Plans a node, whose ports are the requested or default ports plus its index.</summary>
    private DevNodePlan Plan(string id, string folder, int place, PortChoice ports, Session session)
    {
        return new DevNodePlan(
            id,
            folder,
            Choose(httpPort, "HTTP", DefaultHttpPort),
            Choose(grpcPort, "gRPC", Values.ServerAddress.DefaultPort),
            Choose(metricsPort, "metrics", DefaultMetricsPort),
            PeerPort: 0
        )
        {
            // With --http-port 0, also use free Kafka and SQS ports: the user may be starting several brokers concurrently.
            KafkaPort = session.Get(kafkaPort) is null && session.Get(httpPort) == 0 ? 0 : Choose(kafkaPort, "Kafka", DefaultKafkaPort),
            SqsPort = session.Get(sqsPort) is null && session.Get(httpPort) == 0 ? 0 : Choose(sqsPort, "SQS", DefaultSqsPort),
        };

        int Choose(Option<long?> option, string listener, int usual)
        {
            int? asked = (int?)session.Get(option);
            return ports.Choose(option.Name, listener, asked is null or 0 ? asked : asked + place, usual + place);
        }
    }

    private IEnumerable<string> Arguments(DevNodePlan plan, IPAddress address, Session session) =>
        [
            "--data",
            plan.Folder,
            "--bind",
            address.ToString(),
            "--http-port",
            Port(plan.HttpPort),
            "--grpc-port",
            Port(plan.GrpcPort),
            "--metrics-port",
            Port(plan.MetricsPort),
            "--peer-port",
            Port(plan.PeerPort),
            "--kafka-port",
            Port(plan.KafkaPort),
            "--sqs-port",
            Port(plan.SqsPort),
            .. security?.ServerArguments() ?? [],
            .. session.Get(serverArguments),
        ];

    private static void PrintPortNotices(Session session, PortChoice ports)
    {
        foreach (string note in ports.Notes)
        {
            session.Notices.Info(note);
        }
    }

    private async Task<ExitCode> FollowAsync(Session session, DevServer server, string folder, bool temporary)
    {
        // The first signal drains the server, the second makes it exit, and the third kills it.
        int impatience = 0;
        session.Interruption.OnSecond = () => (Interlocked.Increment(ref impatience) == 1 ? server.Terminate : (Action)server.Kill)();
        using CancellationTokenRegistration forward = session.Cancel.Register(server.Terminate);
        Task first = await Task.WhenAny(server.Ready, server.Ended, Task.Delay(SlowStartNoticeDelay));
        if (first != server.Ready && first != server.Ended)
        {
            session.Notices.Info(
                "the server is still starting; after a crash, it recovers its log first"
                    + (session.Get(logs) ? string.Empty : " (--logs shows more)")
            );
            await Task.WhenAny(server.Ready, server.Ended);
        }

        // Ended completes after all output is read, so even a server that was ready only briefly is announced.
        if (server.Ready.IsCompleted)
        {
            Announce(session, await server.Ready, folder, temporary, server.ProcessId);
        }

        int code = await server.Ended;
        bool asked = session.Interruption.Happened;
        if (code != 0 && !(asked && session.Get(logs)))
        {
            Explain(session, server, code, started: server.Ready.IsCompleted);
        }
        else if (asked)
        {
            session.Notices.Info(temporary ? "stopped; the data was deleted" : $"stopped; the data is kept in {folder}");
        }

        return (ExitCode)code;
    }

    private void Announce(Session session, ReadyLine ready, string folder, bool temporary, int processId)
    {
        KeepContext(session, ready);
        session.Streams.WriteText(
            session.Format == OutputFormat.Table
                ? Welcome.Text(ProgramName.Find(session.Environment), ready, folder, temporary, processId, security)
                : (security?.WithFiles(ready.Text) ?? ready.Text) + "\n"
        );
        session.Streams.Output.Flush();
    }

    /// <summary>Saves a CLI context for interactive use. Scripts read the ready line instead.</summary>
    private void KeepContext(Session session, params ReadyLine[] ready)
    {
        if (session.Format != OutputFormat.Table)
        {
            return;
        }

        try
        {
            security?.KeepContext(session.Environment.Variable, ready.Select(static line => line.Grpc));
        }
        catch (CommandFailure unusable)
        {
            session.Notices.Info(
                $"could not save a context: {unusable.Message}; pass --server, --tls-ca {security!.Authority} and --key-file "
                    + $"{security.KeyFile} explicitly"
            );
        }
    }

    private void Explain(Session session, DevServer server, int code, bool started)
    {
        if (!session.Get(logs))
        {
            foreach (string line in server.LastLines)
            {
                session.Notices.Info(line);
            }
        }

        session.Notices.Info($"goqueue: the server {(started ? "exited" : "did not start")} (exit code {code})");
        session.Notices.Info(
            $"  next: read the log lines above{(session.Get(logs) ? string.Empty : ", or run again with --logs for the full log")}"
        );
    }

    private static string Port(int port) => port.ToString(CultureInfo.InvariantCulture);

    private static void DeleteQuietly(string folder)
    {
        try
        {
            Directory.Delete(folder, recursive: true);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The operating system eventually cleans the temporary directory.
        }
    }
}
