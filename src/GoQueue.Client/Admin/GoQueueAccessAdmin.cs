using GoQueue.Client.Transport;
using GoQueue.Contracts.V1;

namespace GoQueue.Client;

/// <summary>
/// Manages API keys and ACLs. Requires the admin role. Requests and responses are the protocol messages in proto/goqueue/v1/access.proto.
/// This class is thread-safe. Failures throw <see cref="GoQueueException"/>. A cancelled token throws
/// <see cref="OperationCanceledException"/>.
/// </summary>
public sealed class GoQueueAccessAdmin
{
    private const string Service = "/goqueue.v1.Access/";

    private readonly ClusterCaller caller;

    internal GoQueueAccessAdmin(ClusterCaller caller) => this.caller = caller;

    /// <summary>Creates an API key. The secret is returned only in this response. Error codes: InvalidArgument.</summary>
    public Task<CreateKeyResponse> CreateKeyAsync(CreateKeyRequest request, CancellationToken cancellationToken = default) =>
        caller.CallAsync(Service + "CreateKey", request, CreateKeyResponse.Parser, isRepeatable: false, cancellationToken);

    /// <summary>Lists all API keys, without their secrets.</summary>
    public Task<ListKeysResponse> ListKeysAsync(CancellationToken cancellationToken = default) =>
        caller.CallAsync(Service + "ListKeys", new ListKeysRequest(), ListKeysResponse.Parser, isRepeatable: true, cancellationToken);

    /// <summary>
    /// Creates a new key with the same permissions. The old key stays valid for an overlap period. Error codes: InvalidArgument.
    /// </summary>
    public Task<RotateKeyResponse> RotateKeyAsync(RotateKeyRequest request, CancellationToken cancellationToken = default) =>
        caller.CallAsync(Service + "RotateKey", request, RotateKeyResponse.Parser, isRepeatable: false, cancellationToken);

    /// <summary>
    /// Revokes an API key. Fails with PreconditionFailed if the key does not exist, or if it is the last admin's key and <c>Force</c> is
    /// not set.
    /// </summary>
    public Task<RevokeKeyResponse> RevokeKeyAsync(RevokeKeyRequest request, CancellationToken cancellationToken = default) =>
        caller.CallAsync(Service + "RevokeKey", request, RevokeKeyResponse.Parser, isRepeatable: false, cancellationToken);

    /// <summary>Adds ACLs atomically. Error codes: InvalidArgument.</summary>
    public Task<AddRulesResponse> AddRulesAsync(AddRulesRequest request, CancellationToken cancellationToken = default) =>
        caller.CallAsync(Service + "AddRules", request, AddRulesResponse.Parser, isRepeatable: true, cancellationToken);

    /// <summary>Lists all ACLs, oldest first.</summary>
    public Task<ListRulesResponse> ListRulesAsync(CancellationToken cancellationToken = default) =>
        caller.CallAsync(Service + "ListRules", new ListRulesRequest(), ListRulesResponse.Parser, isRepeatable: true, cancellationToken);

    /// <summary>
    /// Removes an ACL. Fails with PreconditionFailed if the ACL does not exist, or if it grants the last admin that role and <c>Force</c>
    /// is not set.
    /// </summary>
    public Task<RemoveRuleResponse> RemoveRuleAsync(RemoveRuleRequest request, CancellationToken cancellationToken = default) =>
        caller.CallAsync(Service + "RemoveRule", request, RemoveRuleResponse.Parser, isRepeatable: false, cancellationToken);

    /// <summary>
    /// Ends the deny ACLs that a queue inherits from an SNS topic, or a dead-letter topic from a source topic. Fails with
    /// PreconditionFailed while a subscription or a group connects them.
    /// </summary>
    public Task<RemoveSourceResponse> RemoveSourceAsync(RemoveSourceRequest request, CancellationToken cancellationToken = default) =>
        caller.CallAsync(Service + "RemoveSource", request, RemoveSourceResponse.Parser, isRepeatable: false, cancellationToken);

    /// <summary>Reports whether a user may perform an action, and which ACL decides.</summary>
    public Task<TestRulesResponse> TestRulesAsync(TestRulesRequest request, CancellationToken cancellationToken = default) =>
        caller.CallAsync(Service + "TestRules", request, TestRulesResponse.Parser, isRepeatable: true, cancellationToken);
}
