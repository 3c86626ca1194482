using System.Text.Json;
using GoQueue.Cli.Tests.Running;
using GoQueue.Harness.Clusters;
using GoQueue.Testing;

namespace GoQueue.Cli.Tests.Commands;

/// <summary>A broker on free ports that the tests of a class share. Each test has its own topics.</summary>
public sealed class RunningBroker : IAsyncLifetime
{
    private GoQueueProcess? dev;
    private TestBroker? inProcess;
    private int topics;

    /// <summary>Whether <c>goqueue dev</c> starts the broker. Otherwise it runs in the test process, which compiles the server only once.</summary>
    public bool IsProcess { get; init; } = GoQueueProcess.Published is not null;

    /// <summary>Server options by name.</summary>
    public Dictionary<string, string> Settings { get; } = [];

    public string Grpc { get; private set; } = string.Empty;

    public string Http { get; private set; } = string.Empty;

    public string Kafka { get; private set; } = string.Empty;

    public string Sqs { get; private set; } = string.Empty;

    public string NewTopicName() => $"topic-{Interlocked.Increment(ref topics)}";

    public async Task InitializeAsync()
    {
        if (!IsProcess)
        {
            (Settings["kafka-port"], Settings["sqs-port"]) = ($"{LoopbackPorts.Take()}", $"{LoopbackPorts.Take()}");
            inProcess = await TestBroker.StartAsync(new TestBrokerOptions { Settings = Settings });
            (Grpc, Http) = (inProcess.GrpcAddress, inProcess.HttpAddress.Authority);
            (Kafka, Sqs) = ($"127.0.0.1:{Settings["kafka-port"]}", $"127.0.0.1:{Settings["sqs-port"]}");
            return;
        }

        dev = GoQueueProcess.Start([
            "dev",
            "--ephemeral",
            "--http-port",
            "0",
            "--grpc-port",
            "0",
            "--metrics-port",
            "0",
            "-o",
            "json",
            "--",
            .. Settings.SelectMany(static setting => new[] { "--set", $"{setting.Key}={setting.Value}" }),
        ]);
        await Eventually.TrueAsync(
            () => dev.OutputSoFar.Contains('\n', StringComparison.Ordinal) || dev.ErrorSoFar.Contains("next:", StringComparison.Ordinal),
            "the broker is ready",
            Eventually.ProcessStart
        );
        Assert.True(dev.OutputSoFar.Length > 0, dev.ErrorSoFar);
        JsonElement ready = JsonDocument.Parse(dev.OutputSoFar).RootElement;
        Grpc = ready.GetProperty("grpc").GetString()!;
        Http = ready.GetProperty("http").GetString()!;
        Kafka = ready.GetProperty("kafka").GetString()!;
        Sqs = ready.GetProperty("sqs").GetString()!;
    }

    /// <summary>Also a test: the broker of a dev that is asked to stop ends in good order.</summary>
    public async Task DisposeAsync()
    {
        if (inProcess is not null)
        {
            await inProcess.DisposeAsync();
            return;
        }

        dev!.Signal("TERM");
        CommandOutcome outcome = await dev.EndAsync();
        dev.Dispose();
        if (OperatingSystem.IsWindows())
        {
            return; // The process was killed. The acceptance test `windows` checks Ctrl-C.
        }

        // A slow machine may also be told that the server is still starting.
        Assert.True(
            outcome.Code == 0 && outcome.Error.EndsWith("stopped; the data was deleted\n", StringComparison.Ordinal),
            $"exit code {outcome.Code}: {outcome.Error}"
        );
    }

    internal Task<CommandOutcome> RunAsync(params string[] arguments) => RunWithInputAsync([], arguments);

    /// <summary>
    /// Starts a process only for the published program. A program that is not precompiled spends about a second in the JIT compiler
    /// for each command, so its commands run in the test process.
    /// </summary>
    internal async Task<CommandOutcome> RunWithInputAsync(byte[] input, params string[] arguments)
    {
        if (GoQueueProcess.Published is not null)
        {
            return await GoQueueProcess.RunWithInputAsync(input, ["--server", Grpc, .. arguments]);
        }

        using InProcess here = new();
        return await Task.Run(() => here.RunWithInputAsync(input, ["--server", Grpc, .. arguments]));
    }

    internal GoQueueProcess Start(params string[] arguments) => GoQueueProcess.Start(["--server", Grpc, .. arguments]);

    /// <summary>A new topic; its name.</summary>
    internal async Task<string> CreateTopicAsync(params string[] arguments)
    {
        string name = NewTopicName();
        CommandOutcome outcome = await RunAsync(["topic", "create", name, .. arguments]);
        Assert.Equal((0, string.Empty), (outcome.Code, outcome.Code == 0 ? string.Empty : outcome.Error));
        return name;
    }
}
