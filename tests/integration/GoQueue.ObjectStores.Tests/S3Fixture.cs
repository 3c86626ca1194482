using GoQueue.Core.ObjectStores;
using GoQueue.Testing;

namespace GoQueue.ObjectStores.Tests;

/// <summary>An S3 store with a loopback endpoint and dummy credentials.</summary>
internal sealed class S3Fixture : IDisposable
{
    private readonly TempFolder folder = new();

    public S3Fixture(string endpoint, string url, string keyId = "dummy", int timeoutMillis = 60_000)
    {
        Assert.True(new Uri(endpoint).IsLoopback);
        WriteKey(keyId);
        Store = ObjectStoreFactory
            .Open(
                new()
                {
                    Url = url,
                    Endpoint = endpoint,
                    Region = "eu-west-1",
                    CredentialsFile = CredentialsFile,
                    Timeout = TimeSpan.FromMilliseconds(timeoutMillis),
                }
            )
            .Value;
    }

    public IObjectStore Store { get; }

    private string CredentialsFile => Path.Join(folder.Path, "credentials");

    public void WriteKey(string id) => File.WriteAllText(CredentialsFile, $"aws_access_key_id={id}\naws_secret_access_key=dummy-secret\n");

    public void Dispose()
    {
        ((IDisposable)Store).Dispose();
        folder.Dispose();
    }
}
