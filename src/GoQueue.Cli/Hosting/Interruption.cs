using System.Runtime.InteropServices;
using GoQueue.Cli.Failures;

namespace GoQueue.Cli.Hosting;

/// <summary>
/// Handles Ctrl-C, SIGTERM and SIGHUP. The first signal requests a graceful stop (flush accepted messages, report the result). The second
/// exits immediately, so that the user can escape from an unresponsive server.
/// </summary>
internal sealed class Interruption : IDisposable
{
    private readonly CancellationTokenSource source = new();
    private readonly List<PosixSignalRegistration> registrations = [];
    private int signals;

    /// <summary>Cancelled by the first signal.</summary>
    public CancellationToken Token => source.Token;

    public bool Happened => source.IsCancellationRequested;

    /// <summary>The action for the second signal. The default exits the process; commands replace it if they must clean up first.</summary>
    public Action OnSecond { get; set; } = () => Environment.Exit((int)ExitCode.Interrupted);

    public static Interruption ListenToSignals()
    {
        Interruption interruption = new();
        foreach (PosixSignal signal in new[] { PosixSignal.SIGINT, PosixSignal.SIGTERM, PosixSignal.SIGHUP })
        {
            interruption.registrations.Add(PosixSignalRegistration.Create(signal, context =>
                {
                    context.Cancel = true;
                    interruption.Raise();
                }));
        }

        return interruption;
    }

    public void Raise()
    {
        if (Interlocked.Increment(ref signals) == 1)
        {
            source.Cancel();
        }
        else
        {
            OnSecond();
        }
    }

    public void Dispose()
    {
        foreach (PosixSignalRegistration registration in registrations)
        {
            registration.Dispose();
        }

        source.Dispose();
    }
}
