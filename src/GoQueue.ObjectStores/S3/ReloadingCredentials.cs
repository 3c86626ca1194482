using Amazon.Runtime;
using GoQueue.Core;

namespace GoQueue.ObjectStores.S3;

/// <summary>Reloads the access key periodically and after a rejected request. Keeps the last valid key while the file is invalid.</summary>
internal sealed class ReloadingCredentials(string? path) : AWSCredentials
{
    private const long ReloadMillis = 10_000;

    private readonly Lock gate = new();
    private AccessKey? key;
    private long reloadAt;

    /// <summary>Why the last reload failed; null after a success.</summary>
    public string? Problem { get; private set; }

    public void Invalidate()
    {
        lock (gate)
        {
            reloadAt = 0;
        }
    }

    public override ImmutableCredentials GetCredentials()
    {
        lock (gate)
        {
            if (key is null || Environment.TickCount64 >= reloadAt)
            {
                reloadAt = Environment.TickCount64 + ReloadMillis;
                Problem = AccessKey.Load(path).TryGet(out AccessKey? loaded, out Error error) ? null : error.Detail;
                key = loaded ?? key ?? throw new AmazonClientException(Problem);
            }

            return new ImmutableCredentials(key.Id, key.Secret, key.Token);
        }
    }
}
