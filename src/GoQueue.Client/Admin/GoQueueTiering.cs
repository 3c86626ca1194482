using System.Runtime.CompilerServices;
using GoQueue.Client.Transport;
using GoQueue.Contracts.V1;

namespace GoQueue.Client;

/// <summary>
/// Inspects tiered topics and the object store. This class is thread-safe. Failures throw <see cref="GoQueueException"/>. A cancelled token
/// throws <see cref="OperationCanceledException"/>.
/// </summary>
public sealed class GoQueueTiering
{
    private const string Service = "/goqueue.v1.Tiering/";

    private readonly ClusterCaller caller;

    internal GoQueueTiering(ClusterCaller caller) => this.caller = caller;

    /// <summary>Returns the store's URL and the totals of every tiered topic.</summary>
    public Task<TieringGetStatusResponse> GetStatusAsync(CancellationToken cancellationToken = default) =>
        caller.CallAsync(
            Service + "GetStatus",
            new TieringGetStatusRequest(),
            TieringGetStatusResponse.Parser,
            isRepeatable: true,
            cancellationToken
        );

    /// <summary>Returns the progress of each partition, or empty lists if the topic is not tiered. Error code: UnknownTopic.</summary>
    public Task<TieringListPartitionsResponse> ListPartitionsAsync(string topic, CancellationToken cancellationToken = default) =>
        caller.CallAsync(
            Service + "ListPartitions",
            new TieringListPartitionsRequest { Topic = topic },
            TieringListPartitionsResponse.Parser,
            isRepeatable: true,
            cancellationToken
        );

    /// <summary>Probes the object store from every node. The response reports a failed probe; the call does not throw for one.</summary>
    public Task<TieringCheckResponse> CheckAsync(CancellationToken cancellationToken = default) =>
        caller.CallAsync(Service + "Check", new TieringCheckRequest(), TieringCheckResponse.Parser, isRepeatable: true, cancellationToken);

    /// <summary>
    /// Makes the leader download each retained object of a partition and verify its checksums, in offset order. Error codes: UnknownTopic,
    /// UnknownPartition, PreconditionFailed if the topic is not tiered, ObjectStoreUnavailable if the next object cannot be located.
    /// </summary>
    public async IAsyncEnumerable<VerifiedObject> VerifyAsync(
        string topic,
        int partition,
        long fromOffset = 0,
        [EnumeratorCancellation] CancellationToken cancellationToken = default
    )
    {
        TieringVerifyRequest request = new()
        {
            Topic = topic,
            Partition = partition,
            Offset = fromOffset,
        };
        while (
            await caller
                .CallAsync(Service + "Verify", request, TieringVerifyResponse.Parser, isRepeatable: true, cancellationToken)
                .ConfigureAwait(false)
                is { Verified: { } verified }
        )
        {
            request.Offset = verified.EndOffset;
            yield return verified;
        }
    }
}
