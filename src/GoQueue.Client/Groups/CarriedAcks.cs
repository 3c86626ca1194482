using System.Net.Http.Headers;
using GoQueue.Contracts.V1;

namespace GoQueue.Client.Groups;

/// <summary>The acknowledgements of one poll. The first call that knows their outcome completes them; only the poll loop calls it.</summary>
internal sealed class CarriedAcks
{
    private const string AckedHeader = "goqueue-acked";

    private readonly SettleBatcher batcher;
    private readonly SettleBatch batch;
    private readonly LeasePart[] parts;

    public CarriedAcks(SettleBatcher batcher, SettleBatch batch)
    {
        this.batcher = batcher;
        this.batch = batch;
        parts = [.. batch.PartsInOrder()];
        batcher.BeginCarried(batch);
    }

    public List<PartitionLeases> Leases => SettleRequest.Leases(parts);

    /// <summary>Completes when the acknowledgements no longer depend on the poll.</summary>
    public Task Ended => batch.AttemptEnded;

    /// <summary>The broker confirms the acknowledgements in the response headers, before the poll has ended.</summary>
    public void ReadHeaders(HttpHeaders headers)
    {
        if (headers.NonValidated.Contains(AckedHeader) && !Ended.IsCompleted)
        {
            batcher.EndCarried(batch, [], [], mayBeSettled: false);
        }
    }

    /// <summary>Handles the results. An older broker returns none, and the acknowledgements are then sent in their own request.</summary>
    public void ReadResponse(ReadOnlySpan<byte> response)
    {
        if (!Ended.IsCompleted)
        {
            batcher.EndCarried(batch, parts, PolledBatches.AckResultsOf(response), mayBeSettled: false);
        }
    }

    /// <summary>Sends the unconfirmed acknowledgements of a failed poll in their own request.</summary>
    /// <param name="failure">Null if the poll was cancelled.</param>
    public void Resend(GoQueueException? failure)
    {
        if (!Ended.IsCompleted)
        {
            batcher.EndCarried(batch, parts, [], mayBeSettled: failure is null || SettleBatcher.IsOutcomeUnknown(failure));
        }
    }
}
