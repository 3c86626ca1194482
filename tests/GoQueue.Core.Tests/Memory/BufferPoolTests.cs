namespace GoQueue.Core.Tests.Memory;

public sealed class BufferPoolTests
{
    private const int MaxIdle = 16 << 20;

    private readonly BufferPool pool = new(MaxIdle);

    [Fact]
    public void A_new_array_is_at_most_a_quarter_longer_than_asked_for()
    {
        foreach (int length in Enumerable.Range(0, 3000).Concat(Enumerable.Range(12, 14).SelectMany(static bits => new[] { (1 << bits) - 1, 1 << bits, (1 << bits) + 1 })))
        {
            Assert.InRange(pool.Rent(length).Length, length, Math.Max(64, length + (length / 4)));
        }
    }

    [Fact]
    public void Hundreds_of_one_size_that_come_back_at_once_are_all_used_again()
    {
        HashSet<byte[]> first = [.. Rent(500, 12_000)];
        Return(first);
        Assert.True(first.SetEquals(Rent(500, 12_000)));
        Assert.Equal(0, pool.IdleBytes);
    }

    [Fact]
    public void The_length_of_an_array_does_not_depend_on_which_are_idle()
    {
        pool.Return(pool.Rent(8192));
        Assert.Equal(5120, pool.Rent(4097).Length);
    }

    [Fact]
    public void Sizes_that_nobody_wants_any_more_make_room_for_those_in_use()
    {
        for (int length = 4096; length < 200_000; length += length / 4)
        {
            Return(Rent((1 << 20) / length, length));
        }

        HashSet<byte[]> large = [.. Rent(24, 512 << 10)];
        Return(large);
        Assert.InRange(pool.IdleBytes, 12 << 20, MaxIdle);
        Assert.True(large.SetEquals(Rent(24, 512 << 10)));
    }

    [Fact]
    public void An_array_that_would_take_most_of_the_room_is_not_kept()
    {
        pool.Return(pool.Rent((MaxIdle / 2) + 1));
        Assert.Equal(0, pool.IdleBytes);
    }

    private byte[][] Rent(int count, int length) => [.. Enumerable.Range(0, count).Select(_ => pool.Rent(length))];

    private void Return(IEnumerable<byte[]> arrays)
    {
        foreach (byte[] array in arrays)
        {
            pool.Return(array);
        }
    }
}
