using GoQueue.Core;
using GoQueue.Core.ObjectStores;

namespace GoQueue.Broker.Backups.Cuts;

/// <summary>The objects below a path of another store.</summary>
internal sealed class PrefixedStore(IObjectStore store, string path) : IObjectStore
{
    public string Url => $"{store.Url.TrimEnd('/')}/{path}";

    public ValueTask<Error?> PutAsync(string key, IReadOnlyList<ReadOnlyMemory<byte>> content, CancellationToken cancellationToken) =>
        store.PutAsync($"{path}/{key}", content, cancellationToken);

    public ValueTask<Result<int>> ReadAsync(string key, long position, Memory<byte> buffer, CancellationToken cancellationToken) =>
        store.ReadAsync($"{path}/{key}", position, buffer, cancellationToken);

    public ValueTask<Result<byte[]>> GetAsync(string key, int maxBytes, CancellationToken cancellationToken) =>
        store.GetAsync($"{path}/{key}", maxBytes, cancellationToken);

    public async ValueTask<Result<StoredObject[]>> ListAsync(
        string prefix,
        string? startAfter,
        int maxKeys,
        CancellationToken cancellationToken
    )
    {
        Result<StoredObject[]> page = await store.ListAsync(
            $"{path}/{prefix}",
            startAfter is null ? null : $"{path}/{startAfter}",
            maxKeys,
            cancellationToken
        );
        return page.IsOk ? Array.ConvertAll(page.Value, stored => stored with { Key = stored.Key[(path.Length + 1)..] }) : page.Error;
    }

    public ValueTask<Error?> DeleteAsync(string key, CancellationToken cancellationToken) =>
        store.DeleteAsync($"{path}/{key}", cancellationToken);
}
