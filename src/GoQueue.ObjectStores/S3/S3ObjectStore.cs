using System.Net;
using System.Net.Http.Headers;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using Amazon.S3;
using Amazon.S3.Model;
using GoQueue.Core;
using GoQueue.Core.ObjectStores;

namespace GoQueue.ObjectStores.S3;

/// <summary>Stores objects under a prefix of an S3 bucket.</summary>
internal sealed class S3ObjectStore : IObjectStore, IDisposable
{
    private readonly AmazonS3Client client;
    private readonly ReloadingCredentials? credentials;
    private readonly string? bucket;
    private readonly string root;
    private readonly TimeSpan timeout;
    private readonly bool usesTls;

    private S3ObjectStore(StoreLocation location, ObjectStoreOptions options)
    {
        AmazonS3Config config = S3Configuration.From(options);
        credentials = options.UsesCredentialChain ? null : new ReloadingCredentials(options.CredentialsFile);
        client = credentials is null ? new AmazonS3Client(config) : new AmazonS3Client(credentials, config);
        bucket = location.Bucket;
        root = location.Path.Length == 0 ? string.Empty : location.Path + "/";
        timeout = options.Timeout;
        usesTls = options.Endpoint is null || new Uri(options.Endpoint).Scheme == Uri.UriSchemeHttps;
        Url = location.ToString();
    }

    public string Url { get; }

    [MethodImpl(MethodImplOptions.NoInlining)] // so that compiling the caller does not load the SDK
    public static Result<IObjectStore> Open(StoreLocation location, ObjectStoreOptions options) => new S3ObjectStore(location, options);

    public async ValueTask<Error?> PutAsync(string key, IReadOnlyList<ReadOnlyMemory<byte>> content, CancellationToken cancellationToken)
    {
        return ObjectKey.Validate(key) ?? (await CallAsync(key, OnOwnThreadAsync, cancellationToken)).ErrorOrNull();

        // Hashing and signing a large object takes tens of milliseconds, which would delay publishes on a pool thread.
        Task<Result<bool>> OnOwnThreadAsync(CancellationToken deadline) =>
            Task
                .Factory.StartNew(
                    () => UploadAsync(key, content, deadline),
                    deadline,
                    TaskCreationOptions.LongRunning,
                    TaskScheduler.Default
                )
                .Unwrap();
    }

    public async ValueTask<Result<int>> ReadAsync(string key, long position, Memory<byte> buffer, CancellationToken cancellationToken) =>
        ObjectKey.Validate(key) ?? await CallAsync(key, deadline => DownloadRangeAsync(key, position, buffer, deadline), cancellationToken);

    public async ValueTask<Result<byte[]>> GetAsync(string key, int maxBytes, CancellationToken cancellationToken) =>
        ObjectKey.Validate(key) ?? await CallAsync(key, deadline => DownloadAsync(key, maxBytes, deadline), cancellationToken);

    public async ValueTask<Result<StoredObject[]>> ListAsync(
        string prefix,
        string? startAfter,
        int maxKeys,
        CancellationToken cancellationToken
    ) =>
        ObjectKey.ValidatePrefix(prefix)
        ?? await CallAsync(null, deadline => ListPagesAsync(prefix, startAfter, maxKeys, deadline), cancellationToken);

    public async ValueTask<Error?> DeleteAsync(string key, CancellationToken cancellationToken)
    {
        Result<DeleteObjectResponse> result = ObjectKey.Validate(key)
            ?? await CallAsync<DeleteObjectResponse>(
                key,
                async deadline => await client.DeleteObjectAsync(bucket, root + key, deadline),
                cancellationToken
            );
        return result.Error.Code == ErrorCode.ObjectNotFound ? null : result.ErrorOrNull();
    }

    public void Dispose() => client.Dispose();

    private async Task<Result<bool>> UploadAsync(string key, IReadOnlyList<ReadOnlyMemory<byte>> content, CancellationToken deadline)
    {
        using IncrementalHash digest = IncrementalHash.CreateHash(HashAlgorithmName.MD5);
        foreach (ReadOnlyMemory<byte> part in content)
        {
            digest.AppendData(part.Span);
        }

        await using ContentStream stream = new(content);
        PutObjectRequest request = new()
        {
            BucketName = bucket,
            Key = root + key,
            InputStream = stream,
            ContentType = "application/octet-stream",
            AutoCloseStream = false,
            UseChunkEncoding = false,
            MD5Digest = Convert.ToBase64String(digest.GetHashAndReset()),
            DisableDefaultChecksumValidation = true, // the server verifies MD5Digest
            DisablePayloadSigning = usesTls,
        };
        PutObjectResponse response = await client.PutObjectAsync(request, deadline);
        return string.IsNullOrEmpty(response.ETag) ? NotS3("a PUT without an ETag") : true;
    }

    private async Task<Result<int>> DownloadRangeAsync(string key, long position, Memory<byte> buffer, CancellationToken deadline)
    {
        GetObjectRequest request = new()
        {
            BucketName = bucket,
            Key = root + key,
            ByteRange = new ByteRange(position, position + buffer.Length - 1),
        };
        try
        {
            using GetObjectResponse response = await client.GetObjectAsync(request, deadline);

            // A response without Content-Range contains the whole object.
            (long? first, long? size) = ContentRangeHeaderValue.TryParse(response.ContentRange, out ContentRangeHeaderValue? range)
                ? (range.From, range.Length)
                : (0, response.ContentLength);
            if (first != position || size is not >= 0)
            {
                return NotS3("a ranged GET with a different range");
            }

            int count = (int)Math.Min(buffer.Length, size.Value - position);
            await response.ResponseStream.ReadExactlyAsync(buffer[..count], deadline);
            return count;
        }
        catch (AmazonS3Exception failure) when (failure.StatusCode == HttpStatusCode.RequestedRangeNotSatisfiable)
        {
            return 0;
        }
    }

    private async Task<Result<byte[]>> DownloadAsync(string key, int maxBytes, CancellationToken deadline)
    {
        // Without a range, the SDK compares the ETag with the MD5 of the body, although an ETag can be any text.
        GetObjectRequest request = new()
        {
            BucketName = bucket,
            Key = root + key,
            ByteRange = new ByteRange(0, maxBytes),
        };
        try
        {
            using GetObjectResponse response = await client.GetObjectAsync(request, deadline);
            return await ReadWholeAsync(response, key, maxBytes, deadline);
        }
        catch (AmazonS3Exception failure) when (failure.StatusCode == HttpStatusCode.RequestedRangeNotSatisfiable)
        {
            return Array.Empty<byte>();
        }
    }

    private async Task<Result<byte[]>> ReadWholeAsync(GetObjectResponse response, string key, int maxBytes, CancellationToken deadline)
    {
        long size =
            ContentRangeHeaderValue.TryParse(response.ContentRange, out ContentRangeHeaderValue? range) && range.Length is { } length
                ? length
                : response.ContentLength;
        if (size > maxBytes)
        {
            return StoreErrors.TooLarge(Url, key, size, maxBytes);
        }

        if (size != response.ContentLength)
        {
            return NotS3("a ranged GET with a different range");
        }

        byte[] content = new byte[Math.Max(0, response.ContentLength)];
        await response.ResponseStream.ReadExactlyAsync(content, deadline);
        return await response.ResponseStream.ReadAsync(new byte[1], deadline) == 0 ? content : NotS3("a GET without a Content-Length");
    }

    private async Task<Result<StoredObject[]>> ListPagesAsync(string prefix, string? startAfter, int maxKeys, CancellationToken deadline)
    {
        S3Listing listing = new(bucket, root, prefix, startAfter, maxKeys);
        while (!listing.IsComplete)
        {
            if (!listing.TryAdd(await client.ListObjectsV2Async(listing.NextRequest(), deadline)))
            {
                return NotS3("a listing with an unsorted or incomplete page");
            }
        }

        return listing.ToArray();
    }

    private Error NotS3(string response) =>
        StoreErrors.Unavailable(Url, $"the server is not compatible with S3: it responded to {response}");

    /// <param name="key">Null for a listing.</param>
    private async Task<Result<T>> CallAsync<T>(
        string? key,
        Func<CancellationToken, Task<Result<T>>> call,
        CancellationToken cancellationToken
    )
    {
        using CancellationTokenSource deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        deadline.CancelAfter(timeout);
        try
        {
            return await call(deadline.Token);
        }
        catch (AmazonS3Exception failure) when (key is not null && failure.ErrorCode == "NoSuchKey")
        {
            return StoreErrors.NotFound(Url, key);
        }
        catch (Exception failure) when (failure is not InvariantViolationException) // the SDK does not wrap HTTP, socket and XML errors
        {
            cancellationToken.ThrowIfCancellationRequested();
            credentials?.Invalidate();
            return deadline.IsCancellationRequested
                ? StoreErrors.TimedOut(Url, timeout)
                : StoreErrors.Unavailable(Url, S3Failures.Explain(failure) + (credentials?.Problem is { } problem ? "; " + problem : null));
        }
    }
}
