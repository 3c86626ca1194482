using System.Text;
using GoQueue.Core;
using GoQueue.Core.ObjectStores;
using GoQueue.Platform;

namespace GoQueue.ObjectStores;

/// <summary>A parsed store URL.</summary>
/// <param name="Bucket">Null for a directory.</param>
/// <param name="Path">The absolute path of the directory, or the key prefix without leading and trailing slashes.</param>
public sealed record StoreLocation(string? Bucket, string Path)
{
    private const string S3Scheme = "s3://";
    private const string FileScheme = "file://";

    /// <summary>Parses a URL or an absolute path. Errors do not repeat the text, which may contain a secret by mistake.</summary>
    public static Result<StoreLocation> Parse(string? text)
    {
        text = text?.Trim() ?? string.Empty;
        return text.StartsWith(S3Scheme, StringComparison.OrdinalIgnoreCase) ? ParseBucket(text[S3Scheme.Length..])
            : text.StartsWith(FileScheme, StringComparison.OrdinalIgnoreCase)
                ? ParseDirectory(Uri.UnescapeDataString(text[FileScheme.Length..]))
            : System.IO.Path.IsPathFullyQualified(text) ? ParseDirectory(text)
            : Invalid("use s3://BUCKET/PREFIX or file:///DIRECTORY; the address of an S3 server belongs in tiering.endpoint");
    }

    public override string ToString() =>
        Bucket is null ? FileScheme + Path.Replace("%", "%25", StringComparison.Ordinal) : $"{S3Scheme}{Bucket}/{Path}".TrimEnd('/');

    private static Result<StoreLocation> ParseBucket(string text)
    {
        string[] names = text.Split('/', StringSplitOptions.RemoveEmptyEntries);
        if (names.Length == 0 || text[0] == '/' || ObjectKey.Validate(names[0]) is not null)
        {
            return Invalid("s3:// must be followed by a bucket name, without a host, a port or credentials");
        }

        string prefix = string.Join('/', names.Skip(1));
        return Encoding.UTF8.GetByteCount(prefix) >= ObjectKey.MaxLength
                ? Invalid($"the prefix must be shorter than {ObjectKey.MaxLength} bytes")
            : Array.Exists(names, static name => name is "." or "..") || prefix.Any(static c => c is '?' or '#' or '\\' or < ' ')
                ? Invalid("the prefix cannot contain '..', '?', '#', a backslash or a control character")
            : new StoreLocation(names[0], prefix);
    }

    private static Result<StoreLocation> ParseDirectory(string path)
    {
        path = path.StartsWith("localhost/", StringComparison.OrdinalIgnoreCase) ? path["localhost".Length..] : path;
        path = NativeFiles.HasDriveLetters && path is ['/', _, ':', ..] ? path[1..] : path;
        return System.IO.Path.IsPathFullyQualified(path) && !path.Any(char.IsControl)
            ? new StoreLocation(null, System.IO.Path.TrimEndingDirectorySeparator(System.IO.Path.GetFullPath(path)))
            : Invalid("a directory needs an absolute path, with three slashes as in file:///mnt/share/goqueue");
    }

    private static Error Invalid(string reason) => new(ErrorCode.InvalidArgument, "invalid store URL: " + reason);
}
