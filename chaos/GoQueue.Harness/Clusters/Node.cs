using System.Diagnostics;

namespace GoQueue.Harness.Clusters;

/// <summary>A node with fixed ports and data directory, and its successive <c>goqueue-server</c> processes.</summary>
/// <param name="bin">The directory of <c>goqueue-server</c>, or a program to run instead.</param>
internal sealed class Node(string id, NodePorts ports, string bin, string data, string logFile) : IAsyncDisposable
{
    /// <summary>The only setting inherited from the environment, so that every test can run with either metadata engine.</summary>
    private const string EngineVariable = "GOQUEUE_METADATA_ENGINE";

    private const string ProcessLine = "---- process ";

    // Three nodes, a preloaded clock library and other trials may share two cores.
    private static readonly TimeSpan ReadyTimeout = TimeSpan.FromSeconds(120);
    private static readonly TimeSpan EndTimeout = TimeSpan.FromSeconds(90);

    private readonly Lock gate = new();
    private Process? process;
    private TaskCompletionSource<TimeSpan> ready = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long launched;

    public string Id => id;

    public NodePorts Ports => ports;

    public string Data => data;

    /// <summary>The node's entry in a peer list: <c>n1=127.0.0.1:7000</c>.</summary>
    public string Peer => $"{id}={ports.PeerEndpoint}";

    /// <summary>
    /// Server arguments other than ID, directory and ports. The cluster sets them, and scenarios may change them before a start.
    /// </summary>
    public IReadOnlyList<string> Arguments { get; set; } = [];

    /// <summary>A command prefix for the server, for example to enter a network namespace. It must exec the server.</summary>
    public IReadOnlyList<string> Through { get; init; } = [];

    /// <summary>Further variables of the process.</summary>
    public IReadOnlyDictionary<string, string> Variables { get; set; } = new Dictionary<string, string>();

    /// <summary>Whether the node is managed externally. It then counts as running and receives no signals.</summary>
    public bool IsRemote { get; init; }

    public bool IsRunning => IsRemote || process is { HasExited: false };

    /// <summary>The ID of the current or most recent process; 0 before the first start.</summary>
    public int ProcessId { get; private set; }

    /// <summary>The exit code of the most recent process; null while it runs.</summary>
    public int? ExitCode => process is { HasExited: true } ended ? ended.ExitCode : null;

    public string LogFile => logFile;

    /// <summary>Paused by SIGSTOP.</summary>
    public bool IsPaused { get; private set; }

    /// <summary>Whether the current or most recent process has received SIGTERM.</summary>
    public bool IsStopping { get; private set; }

    /// <summary>
    /// Whether the process has printed its ready line and accepts requests. Its replicas may still be catching up, so a rolling restart
    /// must use <see cref="Cluster.WaitUntilReadyAsync"/>.
    /// </summary>
    public bool Serves => IsRemote || (IsRunning && !IsPaused && ready.Task.IsCompletedSuccessfully);

    /// <summary>Creates a node with the same ID, program and environment, and with a log file of its own. Does not start it.</summary>
    public Node Twin(NodePorts otherPorts, string otherData) =>
        new(id, otherPorts, bin, otherData, Path.ChangeExtension(logFile, "twin.log")) { Through = Through, Variables = Variables };

    /// <summary>Starts the process and waits until it is ready. Returns the elapsed time.</summary>
    public async Task<TimeSpan> StartAsync(CancellationToken cancellationToken)
    {
        Launch();
        return await ReadyAsync(cancellationToken);
    }

    /// <summary>Starts the process and does not wait: nodes of a new cluster become ready together.</summary>
    public void Launch()
    {
        if (IsRunning)
        {
            throw new HarnessException($"{id} runs already");
        }

        Process? before = process; // Disposed only after its replacement, because other threads may be checking it.
        ready = new(TaskCreationOptions.RunContinuationsAsynchronously);
        IsStopping = false;
        string[] place =
        [
            "--node-id",
            id,
            "--data",
            data,
            "--bind",
            ports.Host,
            "--http-port",
            $"{ports.Http}",
            "--grpc-port",
            $"{ports.Grpc}",
            "--metrics-port",
            $"{ports.Metrics}",
            "--peer-port",
            $"{ports.Peer}",
        ];
        string[] kafka = ports.Kafka > 0 ? ["--kafka-port", $"{ports.Kafka}"] : [];
        string[] sqs = ports.Sqs > 0 ? ["--sqs-port", $"{ports.Sqs}"] : [];
        string[] isPublic =
            System.Net.IPAddress.TryParse(ports.Host, out System.Net.IPAddress? address) && System.Net.IPAddress.IsLoopback(address)
                ? []
                : ["--insecure-public"];
        string[] command =
        [
            .. Through,
            File.Exists(bin) ? bin : Path.Combine(bin, "goqueue-server"),
            .. place,
            .. kafka,
            .. sqs,
            .. isPublic,
            .. Arguments,
        ];
        ProcessStartInfo start = new(command[0], command[1..])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            UseShellExecute = false,
        };
        // Variables of this name configure a broker; ours are configured by their arguments alone.
        foreach (
            string name in start
                .Environment.Keys.Where(name => name.StartsWith("GOQUEUE_", StringComparison.Ordinal) && name != EngineVariable)
                .ToList()
        )
        {
            start.Environment.Remove(name);
        }

        foreach ((string name, string value) in Variables)
        {
            start.Environment[name] = value;
        }

        launched = Stopwatch.GetTimestamp();
        Process begun = Process.Start(start) ?? throw new HarnessException("goqueue-server did not start");
        TaskCompletionSource<TimeSpan> itsReady = ready;
        Write($"{ProcessLine}{begun.Id} of {id}: {string.Join(' ', start.ArgumentList)}");
        begun.EnableRaisingEvents = true;
        begun.Exited += (_, _) => itsReady.TrySetException(new HarnessException($"{id} ended before it was ready"));
        begun.OutputDataReceived += (_, line) =>
        {
            if (line.Data?.Contains("\"event\":\"ready\"", StringComparison.Ordinal) == true)
            {
                itsReady.TrySetResult(Stopwatch.GetElapsedTime(launched));
            }

            Write(line.Data);
        };
        begun.ErrorDataReceived += (_, line) => Write(line.Data);
        process = begun;
        before?.Dispose();
        ProcessId = begun.Id;
        Orphans.Add(begun.Id);
        begun.BeginOutputReadLine();
        begun.BeginErrorReadLine();
    }

    /// <summary>Waits until the process is ready and returns its startup time.</summary>
    public Task<TimeSpan> ReadyAsync(CancellationToken cancellationToken) => ReadyAsync(ReadyTimeout, cancellationToken);

    /// <summary>Waits for readiness with the given timeout.</summary>
    public async Task<TimeSpan> ReadyAsync(TimeSpan timeout, CancellationToken cancellationToken)
    {
        try
        {
            return await ready.Task.WaitAsync(timeout, cancellationToken);
        }
        catch (TimeoutException)
        {
            throw new HarnessException($"{id} did not become ready in {timeout.TotalSeconds:0} s");
        }
    }

    /// <summary>Returns whether the process becomes ready within <paramref name="timeout"/>; false if it exits.</summary>
    public async Task<bool> BecomesReadyAsync(TimeSpan timeout, CancellationToken cancellationToken)
    {
        try
        {
            await ready.Task.WaitAsync(timeout, cancellationToken);
            return true;
        }
        catch (Exception failure) when (failure is TimeoutException or HarnessException)
        {
            return false;
        }
    }

    /// <summary>Sends SIGKILL and waits for the process to exit.</summary>
    public async Task KillAsync()
    {
        KillNow();
        await WaitForExitAsync();
    }

    /// <summary>SIGKILL without waiting, for several at the same moment.</summary>
    public void KillNow() => Signal(Signals.Kill);

    /// <summary>SIGSTOP: the process is there and does nothing, its connections stay open.</summary>
    public void Pause()
    {
        Signal(Signals.Stop);
        IsPaused = true;
    }

    /// <summary>SIGCONT.</summary>
    public void Resume()
    {
        IsPaused = false;
        Signal(Signals.Continue);
    }

    /// <summary>Sends SIGTERM and returns the exit code.</summary>
    public async Task<int> StopAsync()
    {
        IsStopping = true;
        Signal(Signals.Terminate);
        await WaitForExitAsync();
        return process!.ExitCode;
    }

    /// <summary>Waits for the process to exit.</summary>
    public async Task WaitForExitAsync()
    {
        try
        {
            await process!.WaitForExitAsync().WaitAsync(EndTimeout);
        }
        catch (TimeoutException)
        {
            throw new HarnessException($"process {process!.Id} of {id} does not end");
        }

        Orphans.Remove(process.Id);
        IsPaused = false;
    }

    public IReadOnlyList<string> LogTail(int lines)
    {
        lock (gate)
        {
            return File.Exists(logFile) ? [.. File.ReadLines(logFile).TakeLast(lines)] : [];
        }
    }

    /// <summary>Whether any line of its log so far holds <paramref name="text"/>.</summary>
    public bool Logged(string text) => CountLogged(text) > 0;

    /// <summary>Counts the log lines that contain <paramref name="text"/>, across all restarts.</summary>
    public int CountLogged(string text)
    {
        lock (gate)
        {
            return File.Exists(logFile)
                ? File.ReadLines(logFile).Count(line => line.Contains(text, StringComparison.OrdinalIgnoreCase))
                : 0;
        }
    }

    /// <summary>Whether its newest process has written a line that holds <paramref name="text"/>.</summary>
    public bool LoggedSinceLastStart(string text)
    {
        bool isLogged = false;
        lock (gate)
        {
            foreach (string line in File.Exists(logFile) ? File.ReadLines(logFile) : [])
            {
                isLogged =
                    !line.StartsWith(ProcessLine, StringComparison.Ordinal)
                    && (isLogged || line.Contains(text, StringComparison.OrdinalIgnoreCase));
            }
        }

        return isLogged;
    }

    public async ValueTask DisposeAsync()
    {
        if (IsRunning && !IsRemote)
        {
            await KillAsync();
        }

        process?.Dispose();
        process = null;
    }

    private void Signal(int signal)
    {
        if (IsRunning && !IsRemote)
        {
            Signals.Send(process!.Id, signal);
        }
    }

    private void Write(string? line)
    {
        if (line is not null)
        {
            lock (gate)
            {
                File.AppendAllText(logFile, line + "\n");
            }
        }
    }
}
