using System.Net;
using System.Net.Sockets;
using GoQueue.Cli.Failures;

namespace GoQueue.Cli.Dev;

/// <summary>
/// Chooses the ports of a development server. A requested port that is in use is an error. A default port that is in use is replaced by a
/// free one, with a notice, so that a plain <c>goqueue dev</c> just works.
/// </summary>
internal sealed class PortChoice(IPAddress bind)
{
    // Below the ephemeral port range, so that no outgoing connection takes the port before the server binds it.
    private const int FirstKnown = 16_000;
    private const int LastKnown = 32_000;
    private const int Attempts = 10_000;

    private readonly List<string> notes = [];
    private readonly HashSet<int> known = []; // chosen, but not bound yet

    /// <summary>Notices about replaced ports.</summary>
    public IReadOnlyList<string> Notes => notes;

    /// <summary>The port to pass to the server; 0 lets it take a free one.</summary>
    /// <exception cref="CommandFailure">The asked-for port is taken.</exception>
    public int Choose(string option, string listener, int? asked, int usual)
    {
        int port = asked ?? usual;
        if (port == 0 || (IsFree(port) && known.Add(port)))
        {
            return port;
        }

        if (asked is not null)
        {
            throw CommandFailure.Refused(
                $"port {port} for {listener} is in use on {bind}",
                $"choose another with {option} PORT ({option} 0 selects a free port), or find the process that uses it with `ss -ltnp "
                    + $"'sport = :{port}'`"
            );
        }

        notes.Add($"port {port} for {listener} is in use; using a free port (choose one with {option} PORT)");
        return 0;
    }

    /// <summary>Chooses a port that peers must know before the server starts: the default port or a free one.</summary>
    /// <exception cref="CommandFailure">None is free.</exception>
    public int ChooseKnown(string listener, int usual)
    {
        if (usual != 0 && IsFree(usual))
        {
            return usual;
        }

        int free = Enumerable
            .Range(0, Attempts)
            .Select(static _ => Random.Shared.Next(FirstKnown, LastKnown))
            .FirstOrDefault(port => !known.Contains(port) && IsFree(port));
        if (free == 0)
        {
            throw CommandFailure.Refused(
                $"no port between {FirstKnown} and {LastKnown} is free for {listener} on {bind}",
                "list the ports in use with `ss -ltnp`"
            );
        }

        known.Add(free);
        if (usual != 0)
        {
            notes.Add($"port {usual} for {listener} is in use; using {free}");
        }

        return free;
    }

    private bool IsFree(int port)
    {
        try
        {
            using TcpListener listener = new(bind, port);
            listener.Start();
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
