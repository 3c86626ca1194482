namespace GoQueue.ObjectStores;

/// <summary>The location and credentials of an object store.</summary>
public sealed record ObjectStoreOptions
{
    public const string DefaultRegion = "us-east-1";

    /// <summary><c>s3://BUCKET/PREFIX</c> or <c>file:///DIRECTORY</c>. Null if no store is configured.</summary>
    public string? Url { get; init; }

    /// <summary>The address of an S3-compatible server. Null selects Amazon S3.</summary>
    public string? Endpoint { get; init; }

    public string Region { get; init; } = DefaultRegion;

    /// <summary>Whether requests to <see cref="Endpoint"/> name the bucket in the path instead of the host name.</summary>
    public bool UsesPathStyle { get; init; } = true;

    /// <summary>A file with an access key, which is reloaded. Null uses the AWS environment variables or the credential chain.</summary>
    public string? CredentialsFile { get; init; }

    /// <summary>Whether to use the SDK's default credential chain, which can contact the instance metadata service.</summary>
    public bool UsesCredentialChain { get; init; }

    /// <summary>Whether a missing directory is a failure, as for an unmounted share. Otherwise, the first put creates it.</summary>
    public bool RequiresDirectory { get; init; }

    /// <summary>The deadline of one call, including its retries.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromMinutes(1);
}
