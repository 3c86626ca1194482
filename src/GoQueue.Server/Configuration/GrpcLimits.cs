using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace GoQueue.Server.Configuration;

/// <summary>
/// The limits on every queue, buffer and wait in the gRPC layer. Settable properties can change at runtime, so read them on each use.
/// </summary>
internal sealed record GrpcLimits
{
    public static readonly GrpcLimits Default = new();

    /// <summary>
    /// The maximum decompressed request size in bytes, from 64 KiB to 65 MiB. Defaults to the maximum: the largest batch that a topic can
    /// allow, plus its envelope.
    /// </summary>
    public int MaxMessageBytes { get; init; } = 65 << 20;

    /// <summary>
    /// The maximum request metadata per call in bytes, counted as in HTTP/2: name, value and 32 bytes per field. Default 16 KiB.
    /// </summary>
    public int MaxMetadataBytes { get; init; } = 16 << 10;

    /// <summary>The timeout for receiving the rest of a partial message. For unary calls, it starts with the call. Default 30 s.</summary>
    public TimeSpan MessageTimeout { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// How long a client may stop reading before its call is reset. The call buffers one response meanwhile. Default 2 minutes.
    /// </summary>
    public TimeSpan WriteTimeout { get; set; } = TimeSpan.FromMinutes(2);

    /// <summary>The maximum unacknowledged bytes per publish stream. Reading pauses at the limit. Default 16 MiB.</summary>
    public long StreamInFlightBytes { get; set; } = 16 << 20;

    /// <summary>The maximum unacknowledged batches per publish stream. Default 4096.</summary>
    public int StreamInFlightBatches { get; set; } = 4096;

    /// <summary>The maximum number of messages in a unary publish. Default 10,000.</summary>
    public int MaxPublishMessages { get; init; } = 10_000;

    /// <summary>The cap on <c>max_bytes</c> of a fetch or subscription. Larger values are clamped. Default 32 MiB.</summary>
    public int MaxFetchBytes { get; init; } = 32 << 20;

    /// <summary>Largest <c>max_messages</c> of a fetch. Default 10,000.</summary>
    public int MaxFetchMessages { get; init; } = 10_000;

    /// <summary>The cap on a fetch's wait for its first message. Longer waits are clamped. Default 30 s.</summary>
    public TimeSpan MaxFetchWait { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// The maximum concurrent calls per connection. Default 1000, because open streams quickly exhaust Kestrel's default of 100.
    /// </summary>
    public int MaxCallsPerConnection { get; init; } = 1000;

    /// <summary>The maximum concurrent subscriptions per client. Default 0, which is unlimited.</summary>
    public int MaxSubscriptionsPerClient { get; set; }

    /// <summary>Flow-control window of one call, bytes: what a client may send ahead. Default 4 MiB.</summary>
    public int CallWindowBytes { get; init; } = 4 << 20;

    /// <summary>Flow-control window of a connection, bytes. Default 8 MiB.</summary>
    public int ConnectionWindowBytes { get; init; } = 8 << 20;

    /// <summary>
    /// Applies Kestrel's server-wide limits. The minimum response rate is disabled, because it would close the whole connection of a paused
    /// consumer. <see cref="WriteTimeout"/> replaces it for gRPC calls.
    /// </summary>
    public void ApplyTo(KestrelServerLimits kestrel)
    {
        kestrel.MinResponseDataRate = null;
        kestrel.Http2.MaxStreamsPerConnection = MaxCallsPerConnection;
        kestrel.Http2.InitialStreamWindowSize = CallWindowBytes;
        kestrel.Http2.InitialConnectionWindowSize = ConnectionWindowBytes;
        kestrel.Http2.MaxFrameSize = 64 << 10; // fewer frames per batch, if the client supports it
        kestrel.Http2.KeepAlivePingDelay = TimeSpan.FromSeconds(30); // detects dead clients on idle streams
        kestrel.Http2.KeepAlivePingTimeout = TimeSpan.FromSeconds(20);
    }
}
