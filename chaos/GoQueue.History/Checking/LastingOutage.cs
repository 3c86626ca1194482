using System.Globalization;

namespace GoQueue.History.Checking;

/// <summary>How long the servable partitions were unavailable during one lasting fault.</summary>
public sealed record LastingOutage
{
    /// <summary>The number of the fault in the run.</summary>
    public required int Number { get; init; }

    public required string Fault { get; init; }

    /// <summary>The core that the cluster served, or the one that came closest.</summary>
    public required IReadOnlyList<string> Core { get; init; }

    /// <summary>The longest time for which a request that needs only servable partitions did not succeed.</summary>
    public required long UnavailableMillis { get; init; }

    /// <summary>The request with that outage.</summary>
    public required string Request { get; init; }

    /// <summary>Whether the cluster served the core without an anomaly.</summary>
    public required bool IsServed { get; init; }

    public override string ToString() =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"{Fault}: servable partitions were unavailable for {UnavailableMillis / 1000.0:0.0} s ({Request}); core {string.Join(',', Core)} was {(IsServed ? "served" : "NOT SERVED")}"
        );
}
