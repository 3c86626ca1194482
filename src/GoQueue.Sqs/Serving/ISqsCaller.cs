using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Tenants;

namespace GoQueue.Sqs.Serving;

/// <summary>The identity, permissions and quotas of the client that sent one request. Resource names are internal ones.</summary>
public interface ISqsCaller : ISqsSender
{
    /// <summary>The scheme and authority of the queue URLs for this client.</summary>
    string Endpoint { get; }

    /// <summary>The id that an AWS SDK sends with every attempt of one call, or null.</summary>
    string? InvocationId { get; }

    /// <summary>Whether the SDK states that this request is the first one with its <see cref="InvocationId"/>.</summary>
    bool IsFirstAttempt { get; }

    /// <summary>Whether the operator has declared that the client's messages are stored on encrypted disks.</summary>
    bool HasEncryptedDisks { get; }

    /// <summary>Whether the request used TLS to this node or to a trusted proxy.</summary>
    bool IsSecure { get; }

    /// <summary>The principal whose quotas are charged for the queues that the client creates.</summary>
    Creator Creator { get; }

    /// <summary>Cancelled when the client disconnects.</summary>
    CancellationToken Gone { get; }

    /// <summary>Checks the result of <see cref="ISqsSender.ProveSender"/>. Clients of other interfaces can write any header.</summary>
    bool IsSender(string user, ReadOnlySpan<byte> body, string proof);

    /// <summary>Adds the tenant prefix.</summary>
    string ToInternal(string name);

    /// <summary>Removes the tenant prefix from all names in a text.</summary>
    string ToExternal(string text);

    /// <summary>Checks a permission without recording a denial.</summary>
    bool IsAllowed(AccessActions action, ResourceKind kind, string name);

    /// <summary>Returns null if the action is allowed. Code: PermissionDenied.</summary>
    Error? Authorize(AccessActions action, ResourceKind kind, string name);

    /// <summary>Returns null if copying messages to the target bypasses no ACL of the source.</summary>
    Error? AuthorizeCopy(string source, string target);

    /// <summary>Returns null if the client may see the group's message counts.</summary>
    Error? AuthorizeLag(string group, string topic);

    /// <summary>Waits for the publish quota. Returns null to proceed.</summary>
    ValueTask<Error?> AdmitPublishAsync(long bytes);

    /// <summary>Counts bytes toward the memory for requests until the result is disposed. Returns null if that memory is full.</summary>
    IDisposable? TryReserve(long bytes);

    /// <summary>
    /// Leases messages within the client's quotas, and releases them if the response cannot be sent. The caller disposes the result.
    /// </summary>
    Task<Result<PollResult>> PollAsync(PollRequest request);
}
