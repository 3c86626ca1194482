using GoQueue.Core.Fields;

namespace GoQueue.Core.Tests.Fields;

public sealed class PackedRowsTests
{
    /// <summary>Written by hand from docs/internals/formats/pending-files.md.</summary>
    [Fact]
    public void Only_bytes_that_differ_are_kept_column_by_column()
    {
        byte[] rows = Convert.FromHexString(
            "ff" + "101112131415161718" + "eeeeeeeeee" + "01" + "ff" + "202122232425262728" + "eeeeeeeeee" + "02"
        );
        string packed =
            "10"
            + "00000000000083fe"
            + "ff101112131415161718eeeeeeeeee01"
            + "1011121314151617"
            + "2021222324252627"
            + "18"
            + "28"
            + "01"
            + "02";

        Assert.Equal(packed, Convert.ToHexStringLower(Pack(rows, 16)));
        Assert.Equal(rows, PackedRows.Unpack(Convert.FromHexString(packed)));
    }

    [Fact]
    public void Any_bytes_come_back_as_they_were_whatever_width_is_said()
    {
        Random random = new(1);
        for (int round = 0; round < 5000; round++)
        {
            int width = random.Next(1, 70);
            byte[] rows = new byte[(width * random.Next(6)) + (random.Next(5) == 0 ? 1 : 0)];
            double share = random.Next(5) / 4.0;
            bool[] differs = [.. Enumerable.Range(0, width).Select(_ => random.NextDouble() < share)];
            for (int i = 0; i < rows.Length; i++)
            {
                rows[i] = (byte)(differs[i % width] ? random.Next() : i % width);
            }

            Assert.Equal(rows, PackedRows.Unpack(Pack(rows, width)));
        }
    }

    [Fact]
    public void Damaged_bytes_are_refused_or_unpacked_to_a_bounded_size()
    {
        Random random = new(2);
        byte[] whole = Pack([.. Enumerable.Range(0, 200).Select(static i => (byte)(i % 20 < 5 ? i : 0))], 20);
        Assert.Null(PackedRows.Unpack([]));
        Assert.Null(PackedRows.Unpack(whole.AsSpan(..^1)));
        for (int round = 0; round < 5000; round++)
        {
            byte[] damaged = whole[..random.Next(9, whole.Length + 1)];
            damaged[random.Next(9)] = (byte)random.Next();
            Assert.InRange(PackedRows.Unpack(damaged)?.Length ?? 0, 0, 64 * damaged.Length);
        }
    }

    private static byte[] Pack(byte[] rows, int width)
    {
        byte[] room = new byte[PackedRows.MaxLength(rows.Length)];
        return room[..PackedRows.Pack(rows, width, room)];
    }
}
