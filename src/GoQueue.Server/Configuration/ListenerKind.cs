using Microsoft.AspNetCore.Http.Features;

namespace GoQueue.Server.Configuration;

/// <summary>Which listener a connection came in by. Requests are routed by this, never by the Host header, which the caller chooses.</summary>
internal enum ListenerKind
{
    Http,
    Grpc,
    Kafka,
    Metrics,
}

/// <summary>The mark that a listener puts on its connections; requests see it through their features.</summary>
/// <param name="Kind">Which one.</param>
/// <param name="IsEncrypted">It speaks TLS.</param>
/// <param name="AsksForCertificates">It checks certificates of clients.</param>
internal sealed record ListenerMark(ListenerKind Kind, bool IsEncrypted, bool AsksForCertificates)
{
    /// <summary>An HTTP listener for the web console alone.</summary>
    public bool IsConsole { get; init; }
}

/// <summary>Set on an encrypted connection for which there is no place: it is told once it can read that.</summary>
internal sealed record TurnedAway(string Why);

internal static class ListenerMarkExtensions
{
    public static bool CameBy(this IFeatureCollection features, ListenerKind kind) => features.Get<ListenerMark>()?.Kind == kind;
}
