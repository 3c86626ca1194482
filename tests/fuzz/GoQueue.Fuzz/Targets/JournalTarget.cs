using System.Buffers.Binary;
using GoQueue.Core;
using GoQueue.Storage.Journal;

namespace GoQueue.Fuzz.Targets;

/// <summary>Journal frames, also with a repaired checksum, and manifests. An accepted input must encode to the same bytes.</summary>
internal sealed class JournalTarget : IFuzzTarget
{
    private static readonly Guid Id = SeedLog.Identity.Owner;

    public string Name => "journal";

    public IEnumerable<byte[]> Seeds { get; } = [Frame(1, 0), Frame(3, 2), new JournalManifest(Id, 16 << 20, [(1, 5), (0, 9)]).Encode()];

    public void Run(ReadOnlySpan<byte> input)
    {
        if (JournalManifest.TryParse(input) is { } manifest)
        {
            Invariant.Check(input.SequenceEqual(manifest.Encode()), "a manifest has one encoding");
        }

        CheckFrame(input);
        byte[] repaired = input.ToArray();
        for (int rows = 0; rows < 8 && JournalFrame.HeadBytes(rows) <= input.Length; rows++)
        {
            BinaryPrimitives.WriteUInt32BigEndian(repaired, Crc32C.Compute(input[sizeof(uint)..JournalFrame.HeadBytes(rows)]));
            CheckFrame(repaired);
        }
    }

    private static void CheckFrame(ReadOnlySpan<byte> input)
    {
        if (JournalFrame.TryRead(input, Id) is { } frame)
        {
            byte[] head = new byte[JournalFrame.HeadBytes(frame.Entries.Length + frame.Previous.Length)];
            JournalFrame.WriteHead(head, Id, frame.Sequence, frame.Entries, frame.Previous);
            Invariant.Check(input.StartsWith(head), "a frame has one encoding");
            Invariant.Check(frame.Length >= head.Length && frame.Length <= input.Length, "the batches of a frame lie within the input");
        }
    }

    private static byte[] Frame(int entries, int previous)
    {
        JournalEntry entry = new(SeedLog.Identity, new Offset(100), 300, 70, new Offset(105), 0);
        byte[] head = new byte[JournalFrame.HeadBytes(entries + previous)];
        JournalFrame.WriteHead(head, Id, 9, [.. Enumerable.Repeat(entry, entries)], [.. Enumerable.Repeat(entry, previous)]);
        return [.. head, .. new byte[entries * entry.Length]];
    }
}
