using System.Diagnostics;
using GoQueue.Cli.Failures;
using GoQueue.Platform;

namespace GoQueue.Cli.Dev;

/// <summary>A goqueue-server child process, with its ready line, recent log lines and exit code.</summary>
internal sealed class DevServer : IDisposable
{
    // Enough to show why a start failed.
    private const int KeptLines = 40;

    private readonly Process process;
    private readonly Queue<string> lastLines = new();
    private readonly TaskCompletionSource<ReadyLine> ready = new(TaskCreationOptions.RunContinuationsAsynchronously);

    // Written by the output reader and read by the thread that stops the server.
    private volatile bool isLaunched;
    private volatile bool isLaunchCancelled;

    private DevServer(Process process)
    {
        this.process = process;
    }

    /// <summary>Completes with the ready line. Never completes if the server exits first.</summary>
    public Task<ReadyLine> Ready => ready.Task;

    /// <summary>Completes with the exit code, after all output was read.</summary>
    public Task<int> Ended { get; private set; } = Task.FromResult(0);

    public int ProcessId => process.Id;

    /// <summary>The last lines the server wrote.</summary>
    public IReadOnlyList<string> LastLines
    {
        get
        {
            lock (lastLines)
            {
                return [.. lastLines];
            }
        }
    }

    /// <param name="start">How to start it.</param>
    /// <param name="log">Gets every line but the ready line; null drops them.</param>
    public static async Task<DevServer> StartAsync(ProcessStartInfo start, Action<string>? log)
    {
        TaskCompletionSource<Process> started = new(TaskCreationOptions.RunContinuationsAsynchronously);

        // The kernel ends the server when the thread that started it ends (see ServerLauncher), so that thread stays until the server has
        // ended.
        Thread starter = new(() => StartAndWait(start, started)) { IsBackground = true, Name = "server" };
        starter.Start();
        DevServer server = new(await started.Task);
        if (!StopPipe.IsEnabled(start))
        {
            server.process.StandardInput.Close();
        }

        Task output = server.ReadAsync(server.process.StandardOutput, log);
        Task errors = server.ReadAsync(server.process.StandardError, log);
        server.Ended = server.WaitAsync(output, errors);
        return server;
    }

    /// <summary>
    /// Requests a graceful shutdown, or cancels the launch if the server has not started (see <see cref="ServerLauncher"/>).
    /// </summary>
    public void Terminate()
    {
        if (StopPipe.IsEnabled(process.StartInfo))
        {
            StopPipe.RequestStop(process);
        }
        else if (!isLaunched)
        {
            isLaunchCancelled = true;
            Kill();
        }
        else if (!process.HasExited)
        {
            NativeProcess.Terminate(process.Id);
        }
    }

    /// <summary>Kills the server. Acknowledged data is already on disk.</summary>
    public void Kill()
    {
        try
        {
            process.Kill();
        }
        catch (InvalidOperationException)
        {
            // The process has already exited.
        }
    }

    public void Dispose() => process.Dispose();

    private static void StartAndWait(ProcessStartInfo start, TaskCompletionSource<Process> started)
    {
        try
        {
            Process process = ServerExecutable.Run(start);
            started.SetResult(process);
            process.WaitForExit();
        }
        catch (Exception e)
        {
            // The task is already complete if only the wait failed, because the process object was disposed.
            started.TrySetException(e);
        }
    }

    private async Task<int> WaitAsync(Task output, Task errors)
    {
        await process.WaitForExitAsync();
        await output;
        await errors;
        return isLaunchCancelled ? (int)ExitCode.Interrupted : process.ExitCode;
    }

    private async Task ReadAsync(StreamReader lines, Action<string>? log)
    {
        while (await lines.ReadLineAsync() is { } line)
        {
            if (!isLaunched && line == ServerLauncher.LaunchedLine)
            {
                isLaunched = true;
                continue;
            }

            if (!ready.Task.IsCompleted && ReadyLine.TryParse(line) is { } found)
            {
                ready.TrySetResult(found);
                continue;
            }

            lock (lastLines)
            {
                lastLines.Enqueue(line);
                if (lastLines.Count > KeptLines)
                {
                    lastLines.Dequeue();
                }
            }

            log?.Invoke(line);
        }
    }
}
