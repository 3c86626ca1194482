using System.Buffers;
using GoQueue.Core;
using GoQueue.Core.ObjectStores;
using Microsoft.Win32.SafeHandles;

namespace GoQueue.ObjectStores;

/// <summary>Stores objects in a local directory or on a mounted share.</summary>
/// <remarks>A call to a hung share cannot be interrupted. Each call therefore runs on its own thread, which a timeout abandons.</remarks>
internal sealed class DirectoryObjectStore(StoreLocation location, ObjectStoreOptions options) : IObjectStore
{
    private const int MaxThreads = 32;

    private readonly SemaphoreSlim threads = new(MaxThreads);
    private readonly ObjectFiles files = new(location.Path, options.RequiresDirectory);

    public string Url { get; } = location.ToString();

    public async ValueTask<Error?> PutAsync(string key, IReadOnlyList<ReadOnlyMemory<byte>> content, CancellationToken cancellationToken)
    {
        await using ContentStream stream = new(content);
        return ObjectKey.Validate(key) ?? await ChangeAsync(() => files.Write(key, stream), cancellationToken);
    }

    public async ValueTask<Result<int>> ReadAsync(string key, long position, Memory<byte> buffer, CancellationToken cancellationToken)
    {
        // An abandoned thread may still write to the array, so only a successful call returns it to the pool.
        byte[] scratch = ArrayPool<byte>.Shared.Rent(buffer.Length);
        Result<int> read = await WithFileAsync<int>(key, file => Fill(file, position, scratch.AsSpan(0, buffer.Length)), cancellationToken);
        if (read.IsOk)
        {
            scratch.AsMemory(0, read.Value).CopyTo(buffer);
            ArrayPool<byte>.Shared.Return(scratch);
        }

        return read;
    }

    public ValueTask<Result<byte[]>> GetAsync(string key, int maxBytes, CancellationToken cancellationToken) =>
        WithFileAsync<byte[]>(
            key,
            file =>
            {
                long size = RandomAccess.GetLength(file);
                if (size > maxBytes)
                {
                    return StoreErrors.TooLarge(Url, key, size, maxBytes);
                }

                byte[] content = new byte[size];
                return Fill(file, 0, content) == size ? content : StoreErrors.Unavailable(Url, $"{key} was truncated during a read");
            },
            cancellationToken
        );

    public async ValueTask<Result<StoredObject[]>> ListAsync(
        string prefix,
        string? startAfter,
        int maxKeys,
        CancellationToken cancellationToken
    ) =>
        ObjectKey.ValidatePrefix(prefix)
        ?? await RunAsync<StoredObject[]>(() => files.List(prefix, startAfter ?? string.Empty, maxKeys), cancellationToken);

    public async ValueTask<Error?> DeleteAsync(string key, CancellationToken cancellationToken) =>
        ObjectKey.Validate(key) ?? await ChangeAsync(() => files.Delete(key), cancellationToken);

    private static int Fill(SafeFileHandle file, long position, Span<byte> buffer)
    {
        int filled = 0;
        while (filled < buffer.Length && RandomAccess.Read(file, buffer[filled..], position + filled) is > 0 and int count)
        {
            filled += count;
        }

        return filled;
    }

    private async ValueTask<Result<T>> WithFileAsync<T>(
        string key,
        Func<SafeFileHandle, Result<T>> read,
        CancellationToken cancellationToken
    )
    {
        return ObjectKey.Validate(key) ?? await RunAsync(Read, cancellationToken);

        Result<T> Read()
        {
            using SafeFileHandle? file = files.Open(key);
            return file is null ? StoreErrors.NotFound(Url, key) : read(file);
        }
    }

    private async Task<Error?> ChangeAsync(Action change, CancellationToken cancellationToken)
    {
        return (await RunAsync(Change, cancellationToken)).ErrorOrNull();

        Result<bool> Change()
        {
            change();
            return true;
        }
    }

    private async Task<Result<T>> RunAsync<T>(Func<Result<T>> call, CancellationToken cancellationToken)
    {
        using CancellationTokenSource deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        deadline.CancelAfter(options.Timeout);
        try
        {
            await threads.WaitAsync(deadline.Token);
            const TaskCreationOptions OwnThread = TaskCreationOptions.LongRunning | TaskCreationOptions.RunContinuationsAsynchronously;
            return await Task
                .Factory.StartNew(() => Run(call), CancellationToken.None, OwnThread, TaskScheduler.Default)
                .WaitAsync(deadline.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return StoreErrors.TimedOut(Url, options.Timeout);
        }
    }

    private Result<T> Run<T>(Func<Result<T>> call)
    {
        try
        {
            files.CheckRoot();
            return call();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or ObjectDisposedException)
        {
            return StoreErrors.Unavailable(Url, failure.Message);
        }
        finally
        {
            threads.Release();
        }
    }
}
