using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using GoQueue.Harness;
using GoQueue.Harness.Clusters;
using GoQueue.History.Events;
using GoQueue.History.Format;

namespace GoQueue.Chaos.Clients;

/// <summary>
/// Runs a client in a child process that the harness can kill mid-operation, pause and restart. Operations in flight at a kill are recorded
/// as info (unknown outcome). The replacement uses new process numbers and resumes reading at its predecessor's offsets.
/// </summary>
/// <param name="program">The command that starts <c>goqueue-chaos</c>.</param>
/// <param name="run">Name of the run.</param>
/// <param name="orderOf">Builds each process's configuration from its name and start offsets.</param>
internal sealed class ClientHost(
    string name,
    IReadOnlyList<string> program,
    string run,
    IHistoryRecorder recorder,
    Func<string, IReadOnlyDictionary<int, long>, ClientProcessConfig> orderOf
) : IAsyncDisposable
{
    private static readonly TimeSpan EndTimeout = TimeSpan.FromSeconds(45);

    private readonly ConcurrentDictionary<int, HistoryEvent> open = [];
    private readonly ConcurrentDictionary<int, long> positions = [];
    private Process? process;
    private Task pumping = Task.CompletedTask;
    private TaskCompletionSource? nextSend;
    private bool mayEnd;
    private int starts;

    public string Name => name;

    /// <summary>The ID of the current or most recent process.</summary>
    public int ProcessId { get; private set; }

    /// <summary>Events of all its processes so far.</summary>
    public long Events { get; private set; }

    /// <summary>The number of sends in flight.</summary>
    public int OpenSends => open.Values.Count(static asked => asked.Operation == Operation.Send);

    /// <summary>Operations that were open when a process was killed.</summary>
    public int LeftOpen { get; private set; }

    /// <summary>Describes an unexpected exit of the process; null if there was none.</summary>
    public string? UnexpectedExit { get; private set; }

    /// <summary>Returns the command that starts another instance of this program.</summary>
    public static IReadOnlyList<string> OwnProgram()
    {
        string own = Environment.ProcessPath!;
        return Path.GetFileNameWithoutExtension(own) == "dotnet" ? [own, typeof(ClientHost).Assembly.Location] : [own];
    }

    /// <summary>Starts a process; the one before must have ended.</summary>
    public void Start()
    {
        starts++;
        mayEnd = false;
        ProcessStartInfo start = new(program[0], [.. program.Skip(1), "client", ClientLines.RunArgument, run])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            UseShellExecute = false,
        };
        process?.Dispose();
        process = Process.Start(start) ?? throw new HarnessException($"client {name} did not start");
        ProcessId = process.Id;
        Orphans.Add(process.Id);
        ClientProcessConfig config = orderOf($"{name}.{starts.ToString(CultureInfo.InvariantCulture)}", positions.ToDictionary());
        SendLine(JsonSerializer.Serialize(config, JsonSerializerOptions.Web));
        Process begun = process;
        pumping = Task.Run(() => PumpAsync(begun));
    }

    /// <summary>Waits until a send is in flight and returns how many are, or 0 on timeout.</summary>
    public async Task<int> SomeSendsAsync(TimeSpan timeout, CancellationToken cancellationToken)
    {
        long began = Stopwatch.GetTimestamp();
        while (true)
        {
            TaskCompletionSource next = new(TaskCreationOptions.RunContinuationsAsynchronously);
            Volatile.Write(ref nextSend, next); // Register before checking, so that no send is missed.
            if (OpenSends is > 0 and var sends)
            {
                return sends;
            }

            TimeSpan left = timeout - Stopwatch.GetElapsedTime(began);
            if (left <= TimeSpan.Zero)
            {
                return 0;
            }

            await next.Task.WaitAsync(left, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellationToken.ThrowIfCancellationRequested();
        }
    }

    /// <summary>Sends SIGKILL. Returns once the process has exited and all its events are recorded.</summary>
    public async Task KillAsync()
    {
        mayEnd = true;
        Signals.Send(ProcessId, Signals.Kill);
        await pumping.WaitAsync(EndTimeout);
    }

    public void Pause() => Signals.Send(ProcessId, Signals.Stop);

    public void Resume() => Signals.Send(ProcessId, Signals.Continue);

    /// <summary>Stops the client gracefully. Returns once its operations have completed and it has exited.</summary>
    /// <exception cref="HarnessException">The process did not exit, or had exited unexpectedly.</exception>
    public async Task StopAsync()
    {
        mayEnd = true;
        SendLine(ClientLines.Stop);
        try
        {
            await pumping.WaitAsync(EndTimeout);
        }
        catch (TimeoutException)
        {
            throw new HarnessException($"client {name} did not exit");
        }

        if (UnexpectedExit is not null)
        {
            throw new HarnessException(UnexpectedExit);
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (process is { HasExited: false })
        {
            mayEnd = true;
            process.Kill();
        }

        await pumping.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        process?.Dispose();
        process = null;
    }

    /// <summary>Reads the process's output until it exits.</summary>
    private async Task PumpAsync(Process begun)
    {
        while (await begun.StandardOutput.ReadLineAsync() is { } line)
        {
            if (line == ClientLines.NewProcess)
            {
                SendLine(recorder.NewProcess().ToString(CultureInfo.InvariantCulture));
            }
            else if (TryParse(line) is { } said)
            {
                Take(said);
                SendLine(ClientLines.Written);
            }
        }

        await begun.WaitForExitAsync();
        Orphans.Remove(begun.Id);
        if (!mayEnd)
        {
            UnexpectedExit = $"client {name} (process {begun.Id}) exited unexpectedly with code {begun.ExitCode}";
        }

        foreach (HistoryEvent asked in open.Values.OrderBy(static asked => asked.Process))
        {
            LeftOpen++;
            recorder.Info(asked.Process, asked.Operation, asked.Value, "CLIENT_GONE");
        }

        open.Clear();
    }

    /// <summary>
    /// Parses an event. Returns null for a line truncated by the writer's exit; that operation was never sent or has an unknown outcome.
    /// </summary>
    private static HistoryEvent? TryParse(string line)
    {
        try
        {
            return HistoryFormat.Parse(System.Text.Encoding.UTF8.GetBytes(line));
        }
        catch (Exception torn) when (torn is JsonException or FormatException or InvalidOperationException)
        {
            return null;
        }
    }

    private void Take(HistoryEvent said)
    {
        recorder.Record(said.Process, said.Type, said.Operation, said.Value, said.Error, said.Node, said.Extra);
        Events++;
        if (said.Type == EventType.Invoke)
        {
            open[said.Process] = said;
            if (said.Operation == Operation.Send)
            {
                Interlocked.Exchange(ref nextSend, null)?.TrySetResult();
            }

            return;
        }

        open.TryRemove(said.Process, out _);
        if (said is { Type: EventType.Ok, Value: PollValue poll })
        {
            foreach (PolledPartition polled in poll.Partitions.Where(static polled => polled.Next is not null))
            {
                positions[polled.Partition] = polled.Next!.Value;
            }
        }
    }

    private void SendLine(string line)
    {
        try
        {
            lock (open)
            {
                process!.StandardInput.WriteLine(line);
                process.StandardInput.Flush();
            }
        }
        catch (Exception gone) when (gone is IOException or ObjectDisposedException or InvalidOperationException)
        {
            // The process has exited; its remaining output is still read.
        }
    }
}
