using GoQueue.Core;
using GoQueue.Metadata.Quorum;
using GoQueue.Server.Configuration;

namespace GoQueue.Server.Security.Authentication;

/// <summary>
/// Bounds how long a node trusts its copy of the keys and ACLs. An isolated node does not learn of a revocation, and it cannot distinguish
/// isolation from a cluster without a quorum. Thread-safe.
/// </summary>
internal sealed class AccessFreshness(AccessOptions options, TimeProvider time)
{
    private const int ConfirmationsPerPeriod = 6;
    private const long Never = long.MinValue;

    private static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(100);

    /// <summary>Clients of all releases move to another node after this code.</summary>
    private static readonly Error Stale = new(
        ErrorCode.ShuttingDown,
        "this node cannot confirm with the metadata quorum that its keys and ACLs are current (auth.max-staleness); use another node"
    );

    private volatile Confirmation? watched;

    /// <summary>Null while the node may authorize requests. Code: ShuttingDown.</summary>
    public Error? Check() =>
        watched is not { } last
        || (last.At is var at and not Never && time.GetElapsedTime(at) < options.MaxStaleness)
        || last.Quorum.Status.Members.Count == 1
            ? null
            : Stale;

    /// <summary>Starts to enforce the bound. Returns the loop that renews the confirmation, or null if there is no bound.</summary>
    public Func<CancellationToken, Task>? Watch(IMetadataQuorum quorum)
    {
        if (!options.IsOn || options.MaxStaleness == TimeSpan.Zero)
        {
            return null;
        }

        Confirmation last = watched = new Confirmation(quorum);
        return stopping => RunAsync(last, stopping);
    }

    /// <summary>Waits until the node may authorize requests.</summary>
    public async Task WaitAsync(CancellationToken cancellationToken)
    {
        while (Check() is not null)
        {
            await Task.Delay(RetryAfter, time, cancellationToken);
        }
    }

    private async Task RunAsync(Confirmation last, CancellationToken stopping)
    {
        try
        {
            while (true)
            {
                long began = time.GetTimestamp(); // the read proves nothing about later changes
                bool isConfirmed = (await last.Quorum.ReadIndexAsync(stopping)).IsOk;
                if (isConfirmed)
                {
                    last.At = began;
                }

                await Task.Delay(isConfirmed ? options.MaxStaleness / ConfirmationsPerPeriod : RetryAfter, time, stopping);
            }
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            // The node is stopping.
        }
    }

    private sealed class Confirmation(IMetadataQuorum quorum)
    {
        private long at = Never;

        public IMetadataQuorum Quorum => quorum;

        public long At
        {
            get => Volatile.Read(ref at);
            set => Volatile.Write(ref at, value);
        }
    }
}
