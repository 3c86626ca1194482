using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Metadata.Access;
using GoQueue.Server.Security;
using GoQueue.Server.Security.Tenants;

namespace GoQueue.Server.Protocols.Grpc;

/// <summary>
/// Authorizes the topic access of one stream or call. Decisions are cached per topic until an ACL or key changes, so a batch costs one
/// comparison. Not thread-safe.
/// </summary>
internal sealed class StreamAccess(Authorizer authorizer, HttpContext http, AccessActions action)
{
    private readonly Caller caller = http.Caller();
    private (ProducerId Producer, AccessPolicy? Policy) transaction = (ProducerId.None, null); // the last decision

    /// <summary>Converts the caller's topic name to the internal name.</summary>
    public string ToInternal(string topic) => authorizer.IsOn ? caller.Names.ToInternal(topic) : topic;

    /// <summary>Converts the names in an error to the caller's names.</summary>
    public Error ToExternal(Error rejection) => http.ToExternal(rejection);

    /// <summary>Removes the names that the caller may not see from the error of a full topic. Thread-safe.</summary>
    public PublishReceipt ToExternal(in PublishReceipt receipt) => authorizer.ToExternal(caller, receipt);

    /// <summary>Authorizes access to a topic. Returns null if allowed. Codes: Unauthenticated, PermissionDenied.</summary>
    /// <param name="decided">The cached decision, which the calling code stores with the topic.</param>
    public Error? Authorize(string topic, ref AccessPolicy? decided)
    {
        Error? ended = authorizer.CheckCredential(caller);
        if (ended is not null || !authorizer.IsOn)
        {
            return ended;
        }

        AccessPolicy now = authorizer.Policy;
        if (ReferenceEquals(decided, now))
        {
            return null;
        }

        decided = null;
        if (authorizer.Authorize(http, action, ResourceKind.Topic, topic) is { } rejection)
        {
            return rejection;
        }

        decided = now;
        return null;
    }

    /// <inheritdoc cref="ProducerAccess.Check"/>
    public Error? AuthorizeProducer(ProducerId producer) => authorizer.AuthorizeProducer(caller, producer);

    /// <summary>
    /// Authorizes the transaction that a batch claims to belong to. Returns null if allowed. Codes: PermissionDenied, MetadataUnavailable.
    /// </summary>
    /// <param name="producer">None for a batch outside of transactions.</param>
    public Error? AuthorizeTransaction(ProducerId producer)
    {
        if (!authorizer.IsOn || producer.IsNone)
        {
            return null;
        }

        (ProducerId, AccessPolicy?) now = (producer, authorizer.Policy);
        if (transaction == now)
        {
            return null;
        }

        if (authorizer.AuthorizeTransaction(http, producer) is { } rejection)
        {
            return rejection;
        }

        transaction = now;
        return null;
    }
}
