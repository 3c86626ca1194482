using GoQueue.Core.Peers;
using GoQueue.Metadata.Topics;

namespace GoQueue.Server.Peers.Protocol;

/// <summary>Peer protocol limits. They are the same on all nodes, and both sender and receiver enforce them.</summary>
internal static class PeerLimits
{
    /// <summary>The fixed queue cost of a message, which also bounds the number of empty messages.</summary>
    public const int FrameOverhead = 64;

    /// <summary>The maximum pending calls per channel, and the maximum calls handled concurrently for one peer.</summary>
    public const int MaxCallsInFlight = 1024;

    /// <summary>The maximum inbound connections: three for each of 100 nodes, plus some that are opening or closing.</summary>
    public const int MaxConnections = 512;

    /// <summary>
    /// Frame space in addition to the largest batch. A replica fetch response can first contain up to 8 MiB from other partitions, plus
    /// headers.
    /// </summary>
    private const int BesideLargestBatch = 16 << 20;

    /// <summary>The largest payload of one frame.</summary>
    public static int MaxPayload(PeerChannel channel) =>
        channel switch
        {
            PeerChannel.Control => 4 << 20,
            PeerChannel.Request => 32 << 20, // a forwarded HTTP body of the default maximum size, plus headers
            _ => TopicSettings.LargestMessageBytes + BesideLargestBatch,
        };

    /// <summary>Returns the send queue limit in bytes. An empty queue always accepts one message.</summary>
    public static long MaxQueuedBytes(PeerChannel channel) =>
        channel switch
        {
            PeerChannel.Control => 4 << 20,
            PeerChannel.Request => 16 << 20,
            _ => 64 << 20,
        };
}
