using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using GoQueue.Core;

namespace GoQueue.Partitions.Producers;

/// <summary>
/// A partition's producers by id, with undo. Entries are structs in reusable pages, so a known producer causes no allocation. Pages are
/// copy-on-write, so a snapshot copies only the page list. Entry order depends on history, so serialization sorts by id.
/// </summary>
internal sealed class ProducerTable
{
    private const int PageSize = 16;

    private readonly Dictionary<long, int> slotById = [];
    private readonly Stack<int> freeSlots = new();
    private ProducerEntry[][] pages = [];
    private bool[] isFrozen = [];
    private int usedSlots;

    public UndoLog Undo { get; } = new();

    public int Count => slotById.Count;

    /// <summary>All entries, unordered. Entries without batches are free slots.</summary>
    public ReadOnlySpan<ProducerEntry[]> Pages => pages;

    /// <summary>The entry, or a null reference. Valid until the next change of the table.</summary>
    public ref readonly ProducerEntry Find(ProducerId id)
    {
        if (slotById.TryGetValue(id.Value, out int slot))
        {
            return ref pages[slot / PageSize][slot % PageSize];
        }

        return ref Unsafe.NullRef<ProducerEntry>();
    }

    /// <summary>Returns a writable reference to a known producer's entry, after saving it for undo.</summary>
    public ref ProducerEntry Change(ProducerId id)
    {
        ref ProducerEntry entry = ref Writable(slotById[id.Value]);
        Undo.RememberChanged(entry);
        return ref entry;
    }

    public void Add(in ProducerEntry entry)
    {
        Undo.RememberAdded(entry);
        Put(entry);
    }

    /// <summary>Removes the producers whose last batch is below the offset. Cannot be undone.</summary>
    public void RemoveBelow(Offset offset)
    {
        Undo.Void();
        foreach (ProducerEntry[] page in Freeze())
        {
            foreach (ref readonly ProducerEntry entry in page.AsSpan())
            {
                if (entry.BatchCount > 0 && entry.Batch(0).BaseOffset < offset)
                {
                    Drop(entry.Id);
                }
            }
        }
    }

    /// <summary>Undoes every change since the mark, newest first.</summary>
    public void RollbackTo(StateMark mark)
    {
        foreach (ref readonly UndoLog.Step step in Undo.NewestFirst(mark))
        {
            if (step.WasAdded)
            {
                Drop(step.Entry.Id);
            }
            else
            {
                Put(step.Entry);
            }
        }

        Undo.Clear();
    }

    /// <summary>Returns an immutable snapshot of <see cref="Pages"/> that any thread may keep.</summary>
    public ProducerEntry[][] Freeze()
    {
        isFrozen.AsSpan().Fill(true);
        return [.. pages];
    }

    private void Put(in ProducerEntry entry)
    {
        ref int slot = ref CollectionsMarshal.GetValueRefOrAddDefault(slotById, entry.Id.Value, out bool exists);
        if (!exists)
        {
            slot = TakeSlot();
        }

        Writable(slot) = entry;
    }

    private void Drop(ProducerId id)
    {
        bool removed = slotById.Remove(id.Value, out int slot);
        Invariant.Check(removed, "only a known producer is dropped");
        Writable(slot) = default;
        freeSlots.Push(slot);
    }

    private ref ProducerEntry Writable(int slot)
    {
        int page = slot / PageSize;
        if (isFrozen[page])
        {
            pages[page] = [.. pages[page]];
            isFrozen[page] = false;
        }

        return ref pages[page][slot % PageSize];
    }

    private int TakeSlot()
    {
        if (freeSlots.TryPop(out int free))
        {
            return free;
        }

        if (usedSlots == pages.Length * PageSize)
        {
            pages = [.. pages, .. Enumerable.Range(0, Math.Max(1, pages.Length / 2)).Select(_ => new ProducerEntry[PageSize])];
            Array.Resize(ref isFrozen, pages.Length);
        }

        return usedSlots++;
    }
}
