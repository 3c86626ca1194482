using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata;
using GoQueue.Metadata.Access;

namespace GoQueue.Server.Security;

/// <summary>
/// Decides who may use a producer id outside of transactions, in every protocol. A batch with another producer's id would fence that
/// producer or take its sequence numbers, even before the id is issued.
/// </summary>
internal static class ProducerAccess
{
    /// <summary>Returns the id to give to the caller. Nodes of older releases reject the heartbeats of an owned id.</summary>
    public static ProducerId Issue(MetadataImage image, Caller caller, ProducerId allocated) =>
        caller.User.Length > 0 && image.Level >= FeatureLevel.OwnedProducers ? OwnedProducerId.Of(allocated, caller.Digest) : allocated;

    /// <summary>Returns null if the caller may use the id. Codes: UnknownProducer, InvalidArgument, MetadataUnavailable.</summary>
    public static Error? Check(MetadataImage image, Caller caller, ProducerId producer)
    {
        if (OwnedProducerId.BelongsTo(producer, caller.Digest))
        {
            return null;
        }

        // An id without an owner is from before format level 3 or from before authentication. The leader's metadata can be older.
        if (producer.Value < image.NextProducerId.Value)
        {
            return image.Transactions.CheckUseOutsideTransaction(producer);
        }

        // From level 3, this node knows every allocation of an id without an owner.
        return image.Level >= FeatureLevel.OwnedProducers || OwnedProducerId.IsOwned(producer)
            ? new Error(ErrorCode.UnknownProducer, $"producer id {producer} was not issued to {caller}; request a new producer id")
            : new Error(ErrorCode.MetadataUnavailable, $"producer id {producer} was never issued, or is not yet known to this node");
    }
}
