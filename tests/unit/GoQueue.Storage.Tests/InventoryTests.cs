using GoQueue.Core;
using GoQueue.Storage.Directories;

namespace GoQueue.Storage.Tests;

public sealed class InventoryTests
{
    private static readonly SortedDictionary<TopicPartition, InventoryEntry> Replicas = new()
    {
        [new TopicPartition(new TopicId(new Guid("01020304-0506-0708-090a-0b0c0d0e0f10")), new PartitionIndex(3))] = new(new(5), new(9)),
    };

    [Fact]
    public void The_payload_is_as_documented() =>
        Assert.Equal(
            Replicas,
            InventoryFile.Parse(
                Convert.FromHexString(
                    "00000001" + "0102030405060708090a0b0c0d0e0f10" + "00000003" + "0000000000000005" + "0000000000000009"
                )
            )
        );

    [Fact]
    public void No_flipped_bit_yields_other_offsets()
    {
        VirtualDisk disk = new();
        InventoryFile.Store(disk.Root, Replicas);
        disk.Crash(CrashMode.DropUnflushed);
        Assert.Equal(Replicas, InventoryFile.TryLoad(disk.Root));
        for (long position = Assert.Single(disk.Root.List()).Length - 1; position >= 0; position--)
        {
            disk.Root.FlipBit(InventoryFile.FileName, position, 3);
            Assert.Null(InventoryFile.TryLoad(disk.Root));
            disk.Root.FlipBit(InventoryFile.FileName, position, 3);
        }
    }
}
