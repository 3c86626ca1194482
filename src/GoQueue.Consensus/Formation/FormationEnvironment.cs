using GoQueue.Core.Peers;
using GoQueue.Threading;
using Microsoft.Extensions.Logging;

namespace GoQueue.Consensus.Formation;

/// <summary>The dependencies of cluster formation.</summary>
public sealed record FormationEnvironment
{
    public required IPeerTransport Transport { get; init; }

    /// <summary>Discovers peers by name; null for a static list.</summary>
    public IPeerFinder? Finder { get; init; }

    public required TimeProvider Time { get; init; }

    /// <summary>Generates unique ids.</summary>
    public required Func<Guid> NewId { get; init; }

    public required ILogger Logger { get; init; }

    internal TaskObserver Tasks => new(Logger, failures: null);
}
