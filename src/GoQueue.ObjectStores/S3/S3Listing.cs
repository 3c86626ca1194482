using Amazon.S3.Model;
using GoQueue.Core;
using GoQueue.Core.ObjectStores;

namespace GoQueue.ObjectStores.S3;

/// <summary>Builds the requests of one listing and collects their pages.</summary>
/// <remarks>
/// Requests always name a whole directory, and a start key inside it. For other requests, SeaweedFS omits keys or returns keys outside
/// the prefix.
/// </remarks>
internal sealed class S3Listing(string? bucket, string root, string prefix, string? startAfter, int maxKeys)
{
    private const int MaxKeysPerPage = 1000;

    private readonly string directory = prefix[..(prefix.LastIndexOf('/') + 1)];
    private readonly List<StoredObject> objects = [];
    private string? token;
    private bool hasEnded;

    public bool IsComplete => hasEnded || objects.Count >= maxKeys || IsAfterPrefix(startAfter);

    public StoredObject[] ToArray() => [.. objects.Take(maxKeys)];

    public ListObjectsV2Request NextRequest()
    {
        string start =
            startAfter is not null && startAfter.StartsWith(prefix, StringComparison.Ordinal)
                ? startAfter
                : prefix[..Math.Max(0, prefix.Length - 1)];
        return new()
        {
            BucketName = bucket,
            Prefix = root + directory,
            StartAfter = token is null && start.Length > directory.Length ? root + start : null,
            ContinuationToken = token,
            MaxKeys = token is null ? Math.Min(maxKeys, MaxKeysPerPage) : MaxKeysPerPage,
        };
    }

    /// <summary>Returns false if the page is unsorted or incomplete.</summary>
    public bool TryAdd(ListObjectsV2Response page)
    {
        foreach (S3Object entry in (page.S3Objects ?? []).Where(entry => entry.Key.StartsWith(root, StringComparison.Ordinal)))
        {
            string key = entry.Key[root.Length..];
            hasEnded |= IsAfterPrefix(key);
            if (!key.StartsWith(prefix, StringComparison.Ordinal) || ObjectKey.Validate(key) is not null)
            {
                continue; // includes the objects of other tools, such as folder markers
            }

            if (
                string.CompareOrdinal(key, objects.Count > 0 ? objects[^1].Key : startAfter) <= 0
                || entry is not { Size: { } size, LastModified: { } modified }
            )
            {
                return false;
            }

            objects.Add(new StoredObject(key, size, new UnixMillis(new DateTimeOffset(modified).ToUnixTimeMilliseconds())));
        }

        token = page.NextContinuationToken;
        hasEnded |= page.IsTruncated == false;
        return hasEnded || !string.IsNullOrEmpty(token);
    }

    private bool IsAfterPrefix(string? key) => string.CompareOrdinal(key, 0, prefix, 0, prefix.Length) > 0;
}
