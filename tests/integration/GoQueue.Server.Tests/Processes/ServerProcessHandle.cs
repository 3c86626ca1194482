using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text.Json;
using GoQueue.Harness.Clusters;
using GoQueue.Platform;
using GoQueue.Server.Tests.Fixtures;
using GoQueue.Testing;

namespace GoQueue.Server.Tests.Processes;

/// <summary>The real program in a process of its own, as people start it.</summary>
internal sealed class ServerProcessHandle : IDisposable
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(60);

    private readonly ConcurrentQueue<string> errors = new();

    private ServerProcessHandle(Process process)
    {
        Process = process;
    }

    public Process Process { get; }

    /// <summary>Everything on standard error so far.</summary>
    public string Errors => string.Join('\n', errors);

    public static ServerProcessHandle Start(params string[] arguments) => Start([], arguments);

    /// <param name="environment">Variables that the process has besides.</param>
    /// <param name="maxHandles">Its hard limit of open files; 0 for that of the tests.</param>
    public static ServerProcessHandle Start((string Name, string Value)[] environment, string[] arguments, int maxHandles = 0)
    {
        ProcessStartInfo start = new(maxHandles > 0 ? "sh" : "dotnet")
        {
            UseShellExecute = false,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            RedirectStandardInput = true,
            WorkingDirectory = Path.GetTempPath(),
        };
        if (maxHandles > 0)
        {
            Array.ForEach(["-c", $"ulimit -n {maxHandles} && exec dotnet \"$@\"", "sh"], start.ArgumentList.Add);
        }

        start.ArgumentList.Add("exec");
        start.ArgumentList.Add(typeof(Server.Hosting.ServerProcess).Assembly.Location);
        Array.ForEach(arguments, start.ArgumentList.Add);
        foreach (string name in start.Environment.Keys.Where(name => name.StartsWith("GOQUEUE_", StringComparison.Ordinal)).ToArray())
        {
            start.Environment.Remove(name);
        }

        foreach ((string name, string value) in environment)
        {
            start.Environment[name] = value;
        }

        if (OperatingSystem.IsWindows())
        {
            StopPipe.Enable(start);
        }

        ServerProcessHandle handle = new(Process.Start(start)!);
        Orphans.Add(handle.Process.Id);
        handle.Process.ErrorDataReceived += (_, line) =>
        {
            if (line.Data is { } text)
            {
                handle.errors.Enqueue(text);
            }
        };
        handle.Process.BeginErrorReadLine();
        return handle;
    }

    public static ServerProcessHandle StartOn(string folder, params string[] more) => StartOn([], folder, more);

    public static ServerProcessHandle StartOn((string Name, string Value)[] environment, string folder, params string[] more) =>
        Start(environment, OnFreePorts(folder, more));

    public static string[] OnFreePorts(string folder, params string[] more) =>
        ["--data", folder, "--http-port", "0", "--grpc-port", "0", "--metrics-port", "0", "--peer-port", "0", .. more];

    /// <summary>The announcement; fails with what the process said when it ends instead.</summary>
    /// <param name="plannedWait">How long the node waits by design.</param>
    public async Task<HttpClient> ReadyAsync(TimeSpan plannedWait = default)
    {
        Task<string?> reading = Process.StandardOutput.ReadLineAsync();
        await ((Task)reading.WaitAsync(plannedWait + Eventually.ProcessStart)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Assert.True(reading.IsCompleted, $"the node is not ready in time:\n{Errors}");
        string? line = await reading;
        Assert.True(line is not null, Errors);
        JsonElement ready = JsonSerializer.Deserialize<JsonElement>(line);
        Assert.Equal("ready", ready.GetProperty("event").GetString());
        Assert.Contains(':', ready.GetProperty("peer").GetString()!);
        Assert.Contains(':', ready.GetProperty("grpc").GetString()!);
        Assert.Contains(':', ready.GetProperty("metrics").GetString()!);
        return new HttpClient { BaseAddress = new Uri($"http://{ready.GetProperty("http").GetString()}") };
    }

    /// <summary>Windows has no signals, so the stop pipe replaces TERM and INT there.</summary>
    public void Signal(string name)
    {
        if (!OperatingSystem.IsWindows())
        {
            using Process kill = Process.Start("sh", ["-c", $"kill -{name} {Process.Id}"]);
            kill.WaitForExit();
        }
        else if (name == "KILL")
        {
            Process.Kill();
        }
        else
        {
            StopPipe.RequestStop(Process);
        }
    }

    /// <summary>The exit code, and what was on standard output after what was read.</summary>
    public async Task<(int ExitCode, string Output)> EndAsync()
    {
        string output = await Process.StandardOutput.ReadToEndAsync().WaitAsync(WaitTimeout);
        await Process.WaitForExitAsync().WaitAsync(WaitTimeout);
        return (Process.ExitCode, output);
    }

    public void Dispose()
    {
        if (!Process.HasExited)
        {
            Process.Kill();
        }

        Orphans.Remove(Process.Id);
        Process.Dispose();
    }
}
