using GoQueue.Core;
using GoQueue.Core.ObjectStores;
using GoQueue.Testing;

namespace GoQueue.ObjectStores.Tests;

public sealed class DirectoryStoreTests : ObjectStoreContract, IDisposable
{
    private readonly TempFolder folder = new();

    protected override IObjectStore Store => field ??= ObjectStoreFactory.Open(new() { Url = Root }).Value;

    protected override IObjectStore Broken => ObjectStoreFactory.Open(new() { Url = Root, RequiresDirectory = true }).Value;

    private string Root => Path.Join(folder.Path, "my store");

    public void Dispose() => folder.Dispose();

    [Fact]
    public async Task A_vanished_directory_is_not_created_again()
    {
        await PutAsync("a", 1);
        Directory.Move(Root, Root + ".away");

        Assert.Equal(ErrorCode.ObjectStoreUnavailable, (await Store.PutAsync("b", [], default))?.Code);
        Assert.Equal(ErrorCode.ObjectStoreUnavailable, (await Store.GetAsync("a", 1, default)).Error.Code);

        Directory.Move(Root + ".away", Root);
        Assert.Equal(["a"], await KeysAsync(string.Empty, null, 10));
    }

    [Fact]
    public async Task Abandoned_puts_and_empty_directories_are_removed()
    {
        string incomplete = Directory.CreateDirectory(Path.Join(Root, ObjectFiles.IncompleteDirectory)).FullName;
        File.WriteAllText(Path.Join(incomplete, "running"), "1");
        File.WriteAllText(Path.Join(incomplete, "abandoned"), "1");
        File.SetLastWriteTimeUtc(Path.Join(incomplete, "abandoned"), DateTime.UtcNow.AddDays(-2));

        await PutAsync("a/b/c", 1);
        Assert.Null(await Store.DeleteAsync("a/b/c", default));

        Assert.Equal(
            [incomplete, Path.Join(incomplete, "running")],
            Directory.GetFileSystemEntries(Root, "*", SearchOption.AllDirectories)
        );
        Assert.Empty(await KeysAsync(string.Empty, null, 10));
    }

    [Fact]
    public async Task Directories_sort_like_their_keys()
    {
        string[] keys = ["a-b", "a.b/c", "a/b", "a0"];
        await Task.WhenAll(keys.Select(key => PutAsync(key, 1)));

        Assert.Equal(keys, await KeysAsync("a", null, 10));
    }
}
