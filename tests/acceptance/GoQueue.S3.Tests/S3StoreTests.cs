using GoQueue.Core;
using GoQueue.Core.ObjectStores;
using GoQueue.ObjectStores.Tests;

namespace GoQueue.S3.Tests;

public sealed class S3StoreTests : ObjectStoreContract, IDisposable
{
    private static readonly string Endpoint = Environment.GetEnvironmentVariable("TEST_S3_ENDPOINT")
        ?? throw new InvalidOperationException("run tests/acceptance/run tiering");

    private readonly S3Fixture working = new(Endpoint, $"s3://archive/{Guid.NewGuid():N}/a b+ü");
    private readonly S3Fixture rejected = new(Endpoint, "s3://archive/rejected", keyId: "unknown");

    protected override IObjectStore Store => working.Store;

    protected override IObjectStore Broken => rejected.Store;

    public void Dispose()
    {
        working.Dispose();
        rejected.Dispose();
    }

    [Fact]
    public async Task A_listing_spans_several_pages()
    {
        string[] keys = [.. Enumerable.Range(0, 1005).Select(static number => $"a/{number:D4}")];
        await Parallel.ForEachAsync(keys, new ParallelOptions { MaxDegreeOfParallelism = 32 }, async (key, _) => await PutAsync(key));

        Assert.Equal(keys[1..], await KeysAsync("a/", keys[0], 2000));
    }

    [Fact]
    public async Task A_missing_bucket_is_not_a_missing_object()
    {
        using S3Fixture missing = new(Endpoint, "s3://missing");

        Assert.Equal(ErrorCode.ObjectStoreUnavailable, (await missing.Store.GetAsync("a", 1, default)).Error.Code);
        Assert.Equal(ErrorCode.ObjectStoreUnavailable, (await missing.Store.ListAsync("a", null, 1, default)).Error.Code);
    }
}
