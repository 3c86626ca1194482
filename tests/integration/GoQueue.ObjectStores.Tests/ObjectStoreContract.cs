using System.Security.Cryptography;
using GoQueue.Core;
using GoQueue.Core.ObjectStores;

namespace GoQueue.ObjectStores.Tests;

/// <summary>The behaviour of every <see cref="IObjectStore"/>. Each test starts with an empty store.</summary>
public abstract class ObjectStoreContract
{
    protected abstract IObjectStore Store { get; }

    /// <summary>A store that cannot serve requests.</summary>
    protected abstract IObjectStore Broken { get; }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(4096)]
    [InlineData((17 << 20) + 3)]
    public async Task A_put_stores_the_concatenated_buffers(int size)
    {
        byte[] content = RandomNumberGenerator.GetBytes(size);

        Assert.Null(await Store.PutAsync("a/b.range", [content.AsMemory(0, size / 3), default, content.AsMemory(size / 3)], default));

        Assert.Equal(SHA256.HashData(content), SHA256.HashData(Ok(await Store.GetAsync("a/b.range", size, default))));
        StoredObject listed = Assert.Single(Ok(await Store.ListAsync(string.Empty, null, 10, default)));
        Assert.Equal(("a/b.range", size), (listed.Key, listed.Size));
        Assert.InRange(listed.Modified.Value - UnixMillis.From(TimeProvider.System).Value, -600_000, 600_000);
        Assert.Equal(Math.Min(size, 2), Ok(await Store.ReadAsync("a/b.range", 0, new byte[2], default)));
    }

    [Theory]
    [InlineData(0, 100)]
    [InlineData(0, 101)]
    [InlineData(7, 1)]
    [InlineData(99, 50)]
    [InlineData(100, 1)]
    [InlineData(5000, 10)]
    public async Task A_ranged_read_is_short_only_at_the_end(int position, int length)
    {
        byte[] content = RandomNumberGenerator.GetBytes(100);
        byte[] buffer = new byte[length];
        await PutAsync("a", content);

        int count = Ok(await Store.ReadAsync("a", position, buffer, default));

        Assert.Equal(content.Skip(position).Take(length), buffer.Take(count));
    }

    [Fact]
    public async Task A_get_rejects_an_object_above_the_limit()
    {
        await PutAsync("a", 1, 2, 3);

        Assert.Equal(ErrorCode.CorruptLog, (await Store.GetAsync("a", 2, default)).Error.Code);
    }

    [Fact]
    public async Task A_deleted_object_is_missing_and_can_be_deleted_again()
    {
        await PutAsync("a/b/c", 1);

        Assert.Null(await Store.DeleteAsync("a/b/c", default));

        Assert.Null(await Store.DeleteAsync("a/b/c", default));
        Assert.Equal(ErrorCode.ObjectNotFound, (await Store.GetAsync("a/b/c", 1, default)).Error.Code);
        Assert.Equal(ErrorCode.ObjectNotFound, (await Store.ReadAsync("a/b/c", 0, new byte[1], default)).Error.Code);
        Assert.Empty(await KeysAsync(string.Empty, null, 10));
    }

    [Fact]
    public async Task Concurrent_puts_replace_an_object_atomically()
    {
        await Task.WhenAll(
            Enumerable
                .Range(1, 8)
                .Select(async writer =>
                {
                    await PutAsync("a", [.. Enumerable.Repeat((byte)writer, writer * 50_000)]);
                    byte[] read = Ok(await Store.GetAsync("a", 1 << 20, default));
                    Assert.Equal((read[0] * 50_000, -1), (read.Length, read.AsSpan().IndexOfAnyExcept(read[0])));
                })
        );
    }

    [Fact]
    public async Task Deletes_do_not_disturb_puts_of_neighbouring_keys()
    {
        await Task.WhenAll(
            Enumerable
                .Range(0, 3)
                .Select(async writer =>
                {
                    for (byte round = 0; round < 10; round++)
                    {
                        await PutAsync($"a/b/{writer}", round);
                        Assert.Equal([round], Ok(await Store.GetAsync($"a/b/{writer}", 1, default)));
                        Assert.Null(await Store.DeleteAsync($"a/b/{writer}", default));
                    }
                })
        );
    }

    [Fact]
    public async Task Listings_are_sorted_and_start_after_any_key()
    {
        string[] keys = ["data/a/1/05-09", "data/a/1/09-12", "data/a/10/00-01", "data/a/2/00-07", "data/b/0/00-03", "database", "owner"];
        await Task.WhenAll(keys.Select(key => PutAsync(key, 1)));

        foreach (string prefix in new[] { string.Empty, "data", "data/", "data/a/1", "data/a/1/", "data/a/1/09", "owner", "none/" })
        {
            foreach (string? after in (string?[])[null, "a", "data/", "data/a/1/", "data/a/1/09", "data/a/z", "z", .. keys])
            {
                IEnumerable<string> expected = keys.Where(key =>
                    key.StartsWith(prefix, StringComparison.Ordinal) && string.CompareOrdinal(key, after) > 0
                );
                Assert.Equal(
                    (prefix, after, string.Join(' ', expected.Take(3))),
                    (prefix, after, string.Join(' ', await KeysAsync(prefix, after, 3)))
                );
            }
        }
    }

    [Theory]
    [InlineData("")]
    [InlineData("/a")]
    [InlineData("a/")]
    [InlineData("a//b")]
    [InlineData("a/../b")]
    [InlineData(".incomplete/a")]
    [InlineData("a\\b")]
    public async Task Invalid_keys_are_rejected(string key) =>
        Assert.All(await CallAllAsync(Store, key), static code => Assert.Equal(ErrorCode.InvalidArgument, code));

    [Fact]
    public async Task A_failed_store_does_not_look_empty()
    {
        Assert.Equal(ErrorCode.ObjectStoreUnavailable, (await Broken.ListAsync(string.Empty, null, 1, default)).Error.Code);
        Assert.All(await CallAllAsync(Broken, "a"), static code => Assert.Equal(ErrorCode.ObjectStoreUnavailable, code));
        Assert.NotNull(Assert.Single(await new StoreProbe(Broken).RunAsync(null, default)).Problem);
    }

    [Fact]
    public async Task Cancellation_throws()
    {
        CancellationToken cancelled = new(canceled: true);

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Store.PutAsync("a", [], cancelled).AsTask());
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Store.GetAsync("a", 1, cancelled).AsTask());
    }

    [Fact]
    public async Task The_probe_detects_an_unshared_store_and_deletes_its_object()
    {
        await PutAsync("marker", 1);

        Assert.All(await new StoreProbe(Store).RunAsync("marker", default), static step => Assert.Null(step.Problem));
        Assert.Equal(
            "shared",
            Assert.Single(await new StoreProbe(Store).RunAsync("other", default), static step => step.Problem is not null).Name
        );
        Assert.Equal(["marker"], await KeysAsync(string.Empty, null, 10));
    }

    protected async Task PutAsync(string key, params byte[] content) => Assert.Null(await Store.PutAsync(key, [content], default));

    protected async Task<string[]> KeysAsync(string prefix, string? after, int max) =>
        Array.ConvertAll(Ok(await Store.ListAsync(prefix, after, max, default)), static one => one.Key);

    private static T Ok<T>(Result<T> result)
    {
        Assert.True(result.IsOk, result.Error.Detail);
        return result.Value;
    }

    private static async Task<ErrorCode?[]> CallAllAsync(IObjectStore store, string key) =>
        [
            (await store.GetAsync(key, 1, default)).Error.Code,
            (await store.ReadAsync(key, 0, new byte[1], default)).Error.Code,
            (await store.DeleteAsync(key, default))?.Code,
            (await store.PutAsync(key, [], default))?.Code,
        ];
}
