using GoQueue.Core;

namespace GoQueue.ObjectStores.S3;

/// <summary>An S3 access key, with a session token if the key is temporary.</summary>
internal sealed record AccessKey(string Id, string Secret, string? Token)
{
    /// <summary>Reads the key from a file, or from the environment if the path is null.</summary>
    public static Result<AccessKey> Load(string? path) =>
        path is not null ? CredentialsFile.Read(path)
        : Variable("AWS_ACCESS_KEY_ID") is { } id && Variable("AWS_SECRET_ACCESS_KEY") is { } secret
            ? new AccessKey(id, secret, Variable("AWS_SESSION_TOKEN"))
        : new Error(
            ErrorCode.InvalidConfiguration,
            "S3 needs credentials: set tiering.credentials-file, or AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or tiering.credential-chain"
        );

    /// <summary>Omits the secret and the token.</summary>
    public override string ToString() => Id;

    private static string? Variable(string name) =>
        Environment.GetEnvironmentVariable(name)?.Trim() is { Length: > 0 } value ? value : null;
}
