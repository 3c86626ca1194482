using System.Buffers;
using System.Net.Sockets;

namespace GoQueue.Client.Transport.Http2;

/// <summary>
/// Buffers the 16 KiB records that TLS writes individually, and sends them together on flush, because each system call also wakes the
/// server. One writer at a time.
/// </summary>
/// <param name="socket">This object owns it.</param>
internal sealed class GatheringStream(Socket socket) : NetworkStream(socket, ownsSocket: true)
{
    private readonly ArrayBufferWriter<byte> gathered = new();

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        gathered.Write(buffer.Span);
        return ValueTask.CompletedTask;
    }

    public override async Task FlushAsync(CancellationToken cancellationToken)
    {
        if (gathered.WrittenCount > 0)
        {
            await base.WriteAsync(gathered.WrittenMemory, cancellationToken).ConfigureAwait(false);
            gathered.ResetWrittenCount();
        }
    }
}
