using System.Runtime.InteropServices;

namespace GoQueue.Server.Peers.Connections;

/// <summary>A duplex byte stream between two nodes. Supports one reader and one writer at a time, on any threads.</summary>
internal abstract class PeerWire(string remote) : IAsyncDisposable
{
    /// <summary>The remote address, for display.</summary>
    public string Remote { get; } = remote;

    /// <summary>
    /// Returns the number of bytes received, or zero after a graceful close. Throws IOException or SocketException if the connection broke
    /// or was aborted.
    /// </summary>
    public abstract ValueTask<int> ReceiveAsync(Memory<byte> destination, CancellationToken cancellationToken);

    /// <summary>Completes when the OS has accepted all data. The buffers must not change until then.</summary>
    public abstract ValueTask SendAsync(List<ArraySegment<byte>> parts);

    /// <summary>Closes immediately and fails pending operations. Safe to call at any time and repeatedly.</summary>
    public abstract void Abort();

    public abstract ValueTask DisposeAsync();

    public static ArraySegment<byte> Segment(ReadOnlyMemory<byte> memory) =>
        MemoryMarshal.TryGetArray(memory, out ArraySegment<byte> segment)
            ? segment
            : throw new InvalidOperationException("shared buffers are arrays");
}
