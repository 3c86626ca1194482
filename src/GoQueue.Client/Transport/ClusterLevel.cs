using Google.Protobuf;
using GoQueue.Contracts.V1;
using GoQueue.Core.Peers;
using ErrorCode = GoQueue.Core.ErrorCode;

namespace GoQueue.Client.Transport;

/// <summary>
/// Learns the cluster's format level when a request first needs it. A level never falls, so only an insufficient one is looked up again.
/// Thread-safe.
/// </summary>
internal sealed class ClusterLevel(ClusterCaller caller, TimeProvider time)
{
    private static readonly TimeSpan LookupInterval = TimeSpan.FromSeconds(1);

    private readonly Lock gate = new();
    private Task<GoQueueException?>? lookup;
    private long lookedUpAt;
    private volatile int level;
    private volatile GoQueueException? lastFailure;

    /// <summary>Whether the cluster supports every feature of this client.</summary>
    public bool IsCurrent => level >= FormatLevel.Newest;

    /// <summary>The error of the last completed <see cref="LookUpAsync"/>, or null.</summary>
    public GoQueueException? LastFailure => lastFailure;

    public static bool IsUnknownMethod(GoQueueException failure) =>
        failure.Code == ErrorCode.MalformedRequest && failure.Detail.Contains("no such method", StringComparison.Ordinal);

    public void Learn(int reported)
    {
        lock (gate)
        {
            level = Math.Max(level, reported);
        }
    }

    public bool Supports(ClusterFeature feature) => level >= feature.Level;

    /// <exception cref="GoQueueException">The cluster lacks a feature of the request, or the lookup failed.</exception>
    public Task RequireAsync(IMessage request, CancellationToken cancellationToken) =>
        IsCurrent || ClusterFeature.Of(request) is not { } feature || Supports(feature)
            ? Task.CompletedTask
            : RequireAsync(feature, cancellationToken);

    /// <summary>Returns the error of the lookup, or null. Callers share a running or recent lookup.</summary>
    public Task<GoQueueException?> LookUpAsync()
    {
        lock (gate)
        {
            if (lookup is null || (lookup.IsCompleted && time.GetElapsedTime(lookedUpAt) >= LookupInterval))
            {
                lookup = Task.Run(async () => lastFailure = await RefreshAsync().ConfigureAwait(false));
            }

            return lookup;
        }
    }

    private async Task RequireAsync(ClusterFeature feature, CancellationToken cancellationToken)
    {
        Task<GoQueueException?> shared = LookUpAsync();
        if (shared.IsCompleted && await shared.ConfigureAwait(false) is not null)
        {
            shared = RefreshAsync(); // an earlier outage must not fail this call
        }

        GoQueueException? failure = await shared.WaitAsync(cancellationToken).ConfigureAwait(false);
        if (!Supports(feature) && !(feature.NeedsOnlyNode && await ProbeNodeAsync().ConfigureAwait(false) >= feature.Level))
        {
            throw failure?.Copy() ?? feature.Unsupported();
        }
    }

    private async Task<GoQueueException?> RefreshAsync()
    {
        try
        {
            Learn(await QueryAsync().ConfigureAwait(false));
            return null;
        }
        catch (GoQueueException failure)
        {
            return failure;
        }
        catch (Exception failure) when (failure is ObjectDisposedException or OperationCanceledException)
        {
            return new GoQueueException(ErrorCode.ShuttingDown, "the client was disposed", failure);
        }
        finally
        {
            Volatile.Write(ref lookedUpAt, time.GetTimestamp());
        }
    }

    /// <summary>Release 0.3.0 and earlier report the level only to callers that may describe the cluster.</summary>
    private async Task<int> QueryAsync()
    {
        GetMetadataResponse metadata = await CallAsync("GetMetadata", new GetMetadataRequest(), GetMetadataResponse.Parser)
            .ConfigureAwait(false);
        if (metadata.FormatLevel > 0)
        {
            return metadata.FormatLevel;
        }

        try
        {
            GetClusterResponse cluster = await CallAsync(
                    "/goqueue.v1.Cluster/GetCluster",
                    new GetClusterRequest(),
                    GetClusterResponse.Parser
                )
                .ConfigureAwait(false);
            return cluster.FormatLevel;
        }
        catch (GoQueueException failure) when (!failure.IsRetriable)
        {
            return await ProbeNodeAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Infers the release of one node from the methods that it knows.</summary>
    private async Task<int> ProbeNodeAsync() =>
        await HasMethodAsync("PublishSequence").ConfigureAwait(false) ? FeatureLevel.JobHistory
        : await HasMethodAsync("/goqueue.v1.Jobs/Count").ConfigureAwait(false) ? FeatureLevel.JobControl
        : FormatLevel.First;

    /// <summary>An empty request names no resource, so it changes nothing.</summary>
    private async Task<bool> HasMethodAsync(string method)
    {
        try
        {
            await CallAsync(method, new GetClusterRequest(), GetClusterRequest.Parser).ConfigureAwait(false);
            return true;
        }
        catch (GoQueueException failure) when (failure is { IsRetriable: false, Code: not ErrorCode.Unauthenticated })
        {
            return !IsUnknownMethod(failure);
        }
    }

    private Task<T> CallAsync<T>(string method, IMessage request, MessageParser<T> parser)
        where T : IMessage<T> => caller.CallAsync(method, request, parser, isRepeatable: true, CancellationToken.None);
}
