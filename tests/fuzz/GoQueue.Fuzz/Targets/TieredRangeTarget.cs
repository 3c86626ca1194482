using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Core.Tiering;
using GoQueue.Partitions;
using GoQueue.Partitions.Tiering;
using GoQueue.Storage.Tiering;

namespace GoQueue.Fuzz.Targets;

/// <summary>Reads arbitrary bytes as a range footer, and passes the manifest of an accepted footer through the fold and a snapshot.</summary>
internal sealed class TieredRangeTarget : IFuzzTarget
{
    public string Name => "tiered-range";

    public IEnumerable<byte[]> Seeds { get; } = [Footer(1), Footer(3), Footer(20)];

    public void Run(ReadOnlySpan<byte> input)
    {
        if (RangeFooter.Read(input) is not { } footer)
        {
            return;
        }

        Invariant.Check(input.SequenceEqual(footer.Write()), "a footer has one encoding");
        Invariant.Check(
            footer.Chunks.All(static chunk => chunk.Position >= 0 && chunk.Position + chunk.Length > 0),
            "chunk positions do not overflow"
        );
        Invariant.Check(
            footer.Previous.Ranges.All(static range => RangeName.FromKey(range.KeyOf(default)) == range.Name),
            "a key names its range"
        );

        Offset at = new(1L << 40);
        PartitionState state = new();
        using SharedBuffer record = TierPart.Record(footer.Previous, new UnixMillis(1));
        RecordBatchHeader.Stamp(record.Span, at, LeaderEpoch.Zero);
        state.Apply(record.Span);
        PartitionState restored = PartitionState.ReadSnapshot(state.Snapshot(at.Next).Write().Span, at.Next).Value;
        Invariant.Check(restored.Tier.Manifest.Last == state.Tier.Manifest.Last, "a snapshot preserves the manifest");
    }

    private static byte[] Footer(int number)
    {
        TierManifest manifest = TierManifest.Empty;
        while (true)
        {
            using SharedBuffer batch = TierPart.Record(manifest, new UnixMillis(1));
            RecordBatchHeader.Stamp(batch.Span, manifest.End, LeaderEpoch.Zero);
            using RangeBuilder builder = new(default, manifest, manifest.End);
            builder.Add(new BufferSlice(batch, 0, batch.Length));
            using RangeObject built = builder.Build(
                0,
                LeaderEpoch.Zero,
                new UnixMillis(1),
                [new(new ProducerId(7), builder.First, builder.End, builder.End)]
            );
            if (built.Range.Number == number)
            {
                return built.Parts[^1].Span.ToArray();
            }

            manifest = manifest.With(built.Range, Offset.Zero);
        }
    }
}
