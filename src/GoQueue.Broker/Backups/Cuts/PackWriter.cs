using System.Buffers;
using System.Collections.Concurrent;

namespace GoQueue.Broker.Backups.Cuts;

/// <summary>Combines the small parts of one cut into packs, so that requests follow the data and not the partitions. Thread-safe.</summary>
internal sealed class PackWriter(BackupStore store, Generation generation, long cut, Func<Guid> newId)
{
    private readonly Lock gate = new();
    private readonly Queue<(Guid Id, ArrayBufferWriter<byte> Bytes)> full = new();
    private (Guid Id, ArrayBufferWriter<byte> Bytes)? open;

    /// <summary>The slots of the added parts, and of the parts that the cut reuses.</summary>
    public ConcurrentDictionary<BackupPart, PackSlot> Slots { get; } = new();

    public void Add(ReadOnlySpan<byte> content)
    {
        BackupPart part = BackupPart.Of(cut, content);
        lock (gate)
        {
            if (Slots.ContainsKey(part))
            {
                return;
            }

            (Guid id, ArrayBufferWriter<byte> bytes) = open ??= (newId(), new ArrayBufferWriter<byte>());
            Slots[part] = new PackSlot(id, bytes.WrittenCount);
            bytes.Write(content);
            if (bytes.WrittenCount >= BackupPart.TargetBytes)
            {
                Close();
            }
        }
    }

    /// <summary>Ends the current pack, even if it is small.</summary>
    public void Close()
    {
        lock (gate)
        {
            if (open is { } pack)
            {
                full.Enqueue(pack);
                open = null;
            }
        }
    }

    /// <summary>Uploads the closed packs. A pack whose upload fails stays queued for the next call.</summary>
    public async Task UploadAsync(CancellationToken cancellationToken)
    {
        while (Dequeue() is { } pack)
        {
            try
            {
                await store.PutAsync(PackSlot.KeyOf(generation, cut, pack.Id), pack.Bytes.WrittenMemory, cancellationToken);
            }
            catch (BackupException)
            {
                lock (gate)
                {
                    full.Enqueue(pack);
                }

                throw;
            }
        }
    }

    private (Guid Id, ArrayBufferWriter<byte> Bytes)? Dequeue()
    {
        lock (gate)
        {
            return full.Count > 0 ? full.Dequeue() : null;
        }
    }
}
