using GoQueue.Core.ObjectStores;
using GoQueue.Storage.Directories;
using Microsoft.Extensions.Time.Testing;

namespace GoQueue.ObjectStores.Tests;

public sealed class FaultyStoreTests : ObjectStoreContract
{
    protected override IObjectStore Store { get; } =
        new FaultyObjectStore(TimeProvider.System, 1) { MaxDelay = TimeSpan.FromMilliseconds(2) };

    protected override IObjectStore Broken { get; } = new FaultyObjectStore(TimeProvider.System, 1) { IsDown = true };

    [Fact]
    public async Task A_failed_put_takes_effect_later()
    {
        FakeTimeProvider time = new();
        FaultyObjectStore store = new(time, 1) { LateWriteRate = 1 };

        Assert.NotNull(await store.PutAsync("a", [], default));
        Assert.Empty(store.Keys());

        time.Advance(store.MaxLateness);
        Assert.Equal(["a"], store.Keys());
    }

    [Fact]
    public async Task The_probe_detects_wrong_bytes()
    {
        FaultyObjectStore store = new(TimeProvider.System, 1) { CorruptionRate = 1 };

        Assert.Contains("different bytes", (await new StoreProbe(store).RunAsync(null, default))[^1].Problem, StringComparison.Ordinal);
        Assert.Empty(store.Keys());
    }
}
