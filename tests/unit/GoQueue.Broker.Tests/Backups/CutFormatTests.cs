using System.Buffers;
using GoQueue.Broker.Backups.Cuts;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Core.Peers;
using GoQueue.Metadata;
using GoQueue.Metadata.Backups;

namespace GoQueue.Broker.Tests.Backups;

/// <summary>Pins the keys and bytes of docs/internals/formats/backup-store.md, so that stored backups stay readable.</summary>
public sealed class CutFormatTests
{
    private const string Id = "000102030405060708090a0b0c0d0e0f";
    private const string HashOfAbc = "ba7816bf8f01cfea414140de5dae2223";
    private const string OnePart = $"0000000000000007 {HashOfAbc} 00000003";
    private const string GoldenCopy = $"""
        {Id} 00000001 0000000000000010 00000002 0000000000000003 0000000000000011 0000000000000012 00000000000003e8
        00000005 00000004 0000000000000013 0000000000000014 000000000000000f 00
        00000001 {OnePart}
        00000001 0003 0000000000000001 0000000000000002 0000000000000003 0000abcd 00000001 {OnePart}
        00000001 0000000000000010 0000000000000015 {OnePart}
        """;

    [Fact]
    public void A_partition_copy_keeps_its_layout()
    {
        byte[] golden = Convert.FromHexString(string.Concat(GoldenCopy.Where(char.IsAsciiHexDigit)));
        FieldReader from = new(golden);
        PartitionCopy copy = PartitionCopy.Read(ref from);
        ArrayBufferWriter<byte> written = new();
        copy.Write(written);

        Assert.Equal(golden, written.WrittenSpan.ToArray());
        Assert.Equal((5, 4), (copy.Epoch.Value, copy.LastEpoch.Value));
        Assert.Equal((0x13L, 0x14L, 0x0fL, 0x15L), (copy.Mark.Value, copy.CutEnd.Value, copy.RangesEnd.Value, copy.End.Value));
        Assert.Equal(Enumerable.Repeat(BackupPart.Of(7, "abc"u8), 3), copy.Parts);
    }

    [Fact]
    public void Keys_keep_their_form()
    {
        CutName cut = new(new Generation(2, new Guid(Id)), 7, new UnixMillis(1000), 33, 0xabcd);
        Assert.Equal($"cuts/0000000002-{Id}/000000000007-000000000001000-33-0000abcd", cut.Key);
        Assert.Equal(cut, CutName.FromKey(cut.Key));
        Assert.Equal($"parts/0000000002-{Id}/000000000007-{HashOfAbc}", BackupPart.Of(7, "abc"u8).KeyIn(cut.Generation));
    }

    [Fact]
    public void A_manifest_with_packs_and_the_suffixes_of_keys_keep_their_form()
    {
        BackupPart part = BackupPart.Of(7, "abc"u8);
        TopicPartition partition = new(new TopicId(new Guid(Id)), new PartitionIndex(1));
        CutManifest manifest = new(MetadataImage.Empty, [PartitionCopy.Empty(partition) with { State = [part] }])
        {
            Packed = new Dictionary<BackupPart, PackSlot> { [part] = new(new Guid(Id), 9) },
            Outdated = [partition],
        };
        string written = Convert.ToHexStringLower(manifest.Encode().Span);
        Assert.StartsWith("47514202", written, StringComparison.Ordinal);
        Assert.EndsWith(
            string.Concat($"00000001 {OnePart} {Id} 00000009 00000001 {Id} 00000001".Split(' ')),
            written,
            StringComparison.Ordinal
        );

        CutName cut = new(new Generation(2, new Guid(Id)), 7, new UnixMillis(1000), 33, 0xabcd) { IsIncomplete = true, IsPinned = true };
        Assert.EndsWith("-0000abcd-incomplete-pinned", cut.Key, StringComparison.Ordinal);
        Assert.Equal(cut, CutName.FromKey(cut.Key));
        Assert.Equal(($"parts/0000000002-{Id}/000000000007-{Id}.pack", 9), manifest.Locate(cut.Generation, part));
    }

    [Theory]
    [InlineData(FormatLevel.Two)]
    [InlineData(FormatLevel.Three)]
    public void An_entry_has_only_the_fields_of_the_level_of_its_cluster(byte level)
    {
        BackupState plain = new(new Guid(Id));
        BackupState full = plain with { HasClaimed = true, CoversAllTopics = true, Predecessor = new Guid(HashOfAbc) };
        MetadataImage read = BackupEntries.Decode(BackupEntries.Encode(BackupEntries.Of(full), level).Span).Value;
        Assert.Equal((level, level == FormatLevel.Two ? plain : full), (read.Level, read.Backup));
    }

    [Fact]
    public void A_manifest_of_a_later_version_is_rejected()
    {
        byte[] manifest = new CutManifest(MetadataImage.Empty, []).Encode().ToArray();
        Assert.Equal("47514201", Convert.ToHexString(manifest, 0, 4));
        Assert.True(CutManifest.Read(manifest).IsOk);
        manifest[3] = 3;
        Assert.Contains("unknown format", CutManifest.Read(manifest).Error.Detail, StringComparison.Ordinal);
    }
}
