using Microsoft.AspNetCore.Http.Features;

namespace GoQueue.Server.Configuration;

/// <summary>Identifies the listener that accepted a connection. Routing uses this, never the client-controlled Host header.</summary>
internal enum ListenerKind
{
    Http,
    Grpc,
    Kafka,
    Sqs,
    Metrics,
}

/// <summary>A connection feature that describes the accepting listener to requests.</summary>
/// <param name="Kind">The listener type.</param>
/// <param name="IsEncrypted">Whether the listener uses TLS.</param>
/// <param name="AsksForCertificates">Whether the listener verifies client certificates.</param>
internal sealed record ListenerMark(ListenerKind Kind, bool IsEncrypted, bool AsksForCertificates)
{
    /// <summary>Whether this is the web console's dedicated HTTP listener.</summary>
    public bool IsConsole { get; init; }

    /// <summary>Whether this is the external Kafka listener.</summary>
    public bool IsExternal { get; init; }
}

/// <summary>Marks a TLS connection that exceeds a limit. The rejection is sent after the handshake.</summary>
internal sealed record PendingRejection(string Reason);

internal static class ListenerMarkExtensions
{
    public static bool CameBy(this IFeatureCollection features, ListenerKind kind) => features.Get<ListenerMark>()?.Kind == kind;
}
