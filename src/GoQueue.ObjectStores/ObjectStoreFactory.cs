using GoQueue.Core;
using GoQueue.Core.ObjectStores;
using GoQueue.ObjectStores.S3;

namespace GoQueue.ObjectStores;

/// <summary>Opens the store that a URL names.</summary>
public static class ObjectStoreFactory
{
    /// <summary>Opens a store without contacting it. The caller disposes a store that is <see cref="IDisposable"/>.</summary>
    public static Result<IObjectStore> Open(ObjectStoreOptions options)
    {
        if (Validate(options) is { } error)
        {
            return error;
        }

        StoreLocation location = StoreLocation.Parse(options.Url).Value;
        return location.Bucket is null ? new DirectoryObjectStore(location, options) : S3ObjectStore.Open(location, options);
    }

    /// <summary>Checks the URL and, for S3, the endpoint and the credentials.</summary>
    public static Error? Validate(ObjectStoreOptions options) => Validate(options, loadsKey: true);

    /// <param name="loadsKey">Whether to read the credentials file.</param>
    public static Error? Validate(ObjectStoreOptions options, bool loadsKey)
    {
        if (!StoreLocation.Parse(options.Url).TryGet(out StoreLocation? location, out Error error))
        {
            return error;
        }

        if (location.Bucket is null)
        {
            return null;
        }

        if (options.Endpoint is { } endpoint && !IsEndpoint(endpoint))
        {
            return new Error(ErrorCode.InvalidConfiguration, "the endpoint must have the form https://HOST[:PORT] or http://HOST[:PORT]");
        }

        if (options.UsesCredentialChain)
        {
            return options.CredentialsFile is null
                ? null
                : new Error(ErrorCode.InvalidConfiguration, "set only one of tiering.credentials-file and tiering.credential-chain");
        }

        return (!loadsKey && options.CredentialsFile is not null) || AccessKey.Load(options.CredentialsFile).TryGet(out _, out error)
            ? null
            : error;
    }

    public static bool IsEndpoint(string text) =>
        Uri.TryCreate(text, UriKind.Absolute, out Uri? address)
        && address is { Scheme: "http" or "https", UserInfo: "", Query: "", Fragment: "" };
}
