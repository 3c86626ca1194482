using System.Buffers;

namespace GoQueue.Core.ObjectStores;

/// <summary>
/// The keys that every store supports: names of ASCII letters, digits, <c>-</c>, <c>_</c> and <c>.</c>, separated by slashes. A name does
/// not start with a dot. Callers must not use one key as the directory of another, or keys that differ only in case.
/// </summary>
public static class ObjectKey
{
    /// <summary>Half of S3's limit; the other half is left for the store's prefix.</summary>
    public const int MaxLength = 512;

    private static readonly SearchValues<char> Allowed = SearchValues.Create(
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_./"
    );

    /// <summary>Returns an error unless the key is valid. Keys can come from stored data, so every store checks them.</summary>
    public static Error? Validate(string key) => key is [] or [.., '/'] ? Invalid(key) : ValidatePrefix(key);

    /// <summary>Returns an error unless a valid key can start with the prefix.</summary>
    public static Error? ValidatePrefix(string prefix) =>
        prefix is { Length: > MaxLength } or ['/' or '.', ..]
        || prefix.AsSpan().ContainsAnyExcept(Allowed)
        || prefix.Contains("//", StringComparison.Ordinal)
        || prefix.Contains("/.", StringComparison.Ordinal)
            ? Invalid(prefix)
            : null;

    private static Error Invalid(string key) =>
        new(ErrorCode.InvalidArgument, $"'{key[..Math.Min(key.Length, MaxLength)]}' is not a valid object key");
}
