using System.Runtime.InteropServices;
using GoQueue.Platform;
using GoQueue.Server.Observability;
using GoQueue.Server.Runtime;

namespace GoQueue.Server.Hosting;

/// <summary>Handles signals. The first SIGTERM or SIGINT starts a graceful shutdown, and the second exits immediately. SIGHUP stops nothing.</summary>
internal sealed class StopSignals : IDisposable
{
    private readonly CancellationTokenSource stopping = new();
    private readonly List<PosixSignalRegistration> registrations;
    private readonly ILogger log;
    private int seen;

    /// <param name="hasStopPipe">
    /// The parent sends stop requests through a <see cref="StopPipe"/>. It also forwards the terminal's signals, so this process ignores
    /// them; otherwise one Ctrl-C would count twice.
    /// </param>
    public StopSignals(ILogger log, bool hasStopPipe)
    {
        this.log = log;
        registrations = [PosixSignalRegistration.Create(PosixSignal.SIGTERM, OnSignal)];
        if (hasStopPipe)
        {
            registrations.Add(PosixSignalRegistration.Create(PosixSignal.SIGINT, Ignore));
            registrations.Add(PosixSignalRegistration.Create(PosixSignal.SIGHUP, Ignore));
            StopPipe.Listen(OnRequest, BeginShutdown);
        }
        else
        {
            registrations.Add(PosixSignalRegistration.Create(PosixSignal.SIGINT, OnSignal));
            registrations.Add(PosixSignalRegistration.Create(PosixSignal.SIGHUP, OnHangup));
        }
    }

    /// <summary>Cancelled by the first signal.</summary>
    public CancellationToken Stopping => stopping.Token;

    /// <summary>Called for SIGHUP.</summary>
    public Action? Reload { get; set; }

    public void Dispose()
    {
        foreach (PosixSignalRegistration registration in registrations)
        {
            registration.Dispose();
        }

        stopping.Dispose();
    }

    private static void Ignore(PosixSignalContext context) => context.Cancel = true;

    private void OnSignal(PosixSignalContext context)
    {
        context.Cancel = true;
        OnRequest();
    }

    private void OnHangup(PosixSignalContext context)
    {
        context.Cancel = true;
        Log.Reloading(log);
        Reload?.Invoke();
    }

    private void OnRequest()
    {
        if (Interlocked.Increment(ref seen) > 1)
        {
            // Equivalent to a crash: no acknowledged data is lost, and the next startup recovers.
            Log.CutShort(log);
            Environment.Exit(ExitCodes.Aborted);
        }

        BeginShutdown();
    }

    private void BeginShutdown()
    {
        try
        {
            stopping.Cancel();
        }
        catch (ObjectDisposedException)
        {
            // The server has already stopped. A read of standard input cannot be cancelled, so the pipe's thread outlives this object.
        }
    }
}
