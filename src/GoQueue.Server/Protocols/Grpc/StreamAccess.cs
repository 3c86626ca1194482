using GoQueue.Core;
using GoQueue.Metadata.Access;
using GoQueue.Server.Security;
using GoQueue.Server.Security.Tenants;

namespace GoQueue.Server.Protocols.Grpc;

/// <summary>
/// The right of one stream or call to topics. A decision is kept for each topic, and taken again when a rule or key changed, so that a batch costs a comparison. One caller at a time.
/// </summary>
internal sealed class StreamAccess(AccessGate gate, HttpContext http, AccessActions action)
{
    private readonly Caller caller = http.Caller();
    private (ProducerId Producer, AccessPolicy? Policy) transaction = (ProducerId.None, null); // decided last

    /// <summary>How the cluster calls the topic that the caller names so.</summary>
    public string Enter(string topic) => gate.IsOn ? caller.Names.Enter(topic) : topic;

    /// <summary>A refusal as the caller is to read it.</summary>
    public Error Leave(Error refusal) => http.Shown(refusal);

    /// <summary>Null when the caller may. Codes: Unauthenticated, PermissionDenied.</summary>
    /// <param name="decided">The decision about this topic, kept by whoever keeps the topic.</param>
    public Error? Refuse(string topic, ref AccessPolicy? decided)
    {
        Error? ended = gate.RefuseCredential(caller);
        if (ended is not null || !gate.IsOn)
        {
            return ended;
        }

        AccessPolicy now = gate.Policy;
        if (ReferenceEquals(decided, now))
        {
            return null;
        }

        decided = null;
        if (gate.Refuse(http, action, ResourceKind.Topic, topic) is { } refusal)
        {
            return refusal;
        }

        decided = now;
        return null;
    }

    /// <summary>The same for the transaction that a batch says it belongs to. Null when the caller may. Codes: PermissionDenied, MetadataUnavailable.</summary>
    /// <param name="producer">None for a batch outside of transactions.</param>
    public Error? RefuseTransaction(ProducerId producer)
    {
        if (!gate.IsOn || producer.IsNone)
        {
            return null;
        }

        (ProducerId, AccessPolicy?) now = (producer, gate.Policy);
        if (transaction == now)
        {
            return null;
        }

        if (gate.RefuseTransaction(http, producer) is { } refusal)
        {
            return refusal;
        }

        transaction = now;
        return null;
    }
}
