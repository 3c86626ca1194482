using GoQueue.Core;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Tenants;

namespace GoQueue.Kafka.Serving;

/// <summary>The identity and permissions of a connected client.</summary>
public interface IKafkaClient
{
    /// <summary>Whether the client connected to the external listener, and therefore needs the external addresses of the nodes.</summary>
    bool IsExternal { get; }

    /// <summary>The client's address, for display.</summary>
    string Address { get; }

    /// <summary>The client ID in the header of the current request; empty if absent.</summary>
    string ClientId { get; }

    /// <summary>The client library's name and version, for display. Empty until the client reports them (KIP-511).</summary>
    string Software { get; set; }

    /// <summary>The principal whose quotas are charged for resources that the client creates.</summary>
    Creator Creator { get; }

    /// <summary>The owner of the group members and share sessions that the client creates.</summary>
    MemberOwner MemberOwner { get; }

    /// <summary>The in-flight publish budget of the client's tenant.</summary>
    IPublishShare Share { get; }

    /// <summary>The most that one fetch should return, so that the node's memory holds several responses and the quota's window covers it.</summary>
    int MaxFetchBytes { get; }

    /// <summary>False while unread responses fill the tenant's share.</summary>
    bool HasRoomForResponse();

    /// <summary>Counts an incomplete request until the hold is disposed. Returns false if such requests fill the tenant's share.</summary>
    bool TryHoldRequest(long bytes, out IDisposable? hold);

    /// <summary>Counts a response until the hold is disposed. Returns false if the tenant's share is exceeded by far.</summary>
    bool TryHoldResponse(long bytes, out IDisposable? hold);

    /// <summary>Checks the credential against the latest metadata. Returns null if an administrative request may proceed.</summary>
    ValueTask<Error?> ConfirmSessionAsync(CancellationToken cancellationToken);

    /// <summary>
    /// Sends an immediate TCP ACK for a partially received request. librdkafka leaves Nagle's algorithm on, so the end of a request waits
    /// for the ACK of the earlier data, while a delayed ACK waits for a response to piggyback on.
    /// </summary>
    void AcknowledgeReceived();

    /// <summary>Whether the client must authenticate before sending other requests.</summary>
    bool MustLogIn { get; }

    /// <summary>The time until the client has to re-authenticate (KIP-368); null if its credential does not expire.</summary>
    TimeSpan? SessionLifetime { get; }

    /// <summary>Null while the credential of the connection is valid; otherwise the connection must close. Code: Unauthenticated.</summary>
    Error? CheckSession();

    /// <summary>
    /// A fetch returns no records if the session ended while it waited. The connection stays open until the next request, because that
    /// request can be a re-authentication.
    /// </summary>
    bool HasSessionEnded { get; }

    /// <summary>Authenticates with an API key as the password. The user name is ignored. Codes: Unauthenticated.</summary>
    ValueTask<Error?> LogInAsync(string user, string password, CancellationToken cancellationToken);

    /// <summary>Authenticates with a token from the trusted issuer. Codes: Unauthenticated, MetadataUnavailable.</summary>
    ValueTask<Error?> LogInAsync(string token, CancellationToken cancellationToken);

    /// <summary>
    /// Processes the next of the two SCRAM client messages (RFC 5802) and returns the server message. Codes: Unauthenticated, which resets
    /// the exchange.
    /// </summary>
    /// <param name="isLong">True for SHA-512, false for SHA-256.</param>
    ValueTask<Result<string>> ContinueScramAsync(bool isLong, string message, CancellationToken cancellationToken);

    /// <summary>Converts a client-facing name to the internal name.</summary>
    string ToInternal(string name);

    /// <summary>Converts an internal name to the client-facing name.</summary>
    string ToExternal(string name);

    /// <summary>Converts all internal names in a message to client-facing names.</summary>
    string ToExternalText(string text);

    /// <summary>Authorizes an action. Returns null if it is allowed. Code: PermissionDenied.</summary>
    Error? Authorize(AccessActions action, ResourceKind kind, string name = "");

    /// <summary>Authorizes an operation that Kafka ACLs distinguish from the native actions, such as AlterConfigs.</summary>
    Error? Authorize(AclOperation operation, ResourceKind kind, string name = "");

    /// <summary>Authorizes a request for which roles and native ACLs need the action, and Kafka ACLs need the operation.</summary>
    Error? Authorize(AccessActions action, AclOperation operation, ResourceKind kind, string name);

    /// <summary>Authorizes a request that names a group member. Returns null if it is allowed. Code: PermissionDenied.</summary>
    Error? AuthorizeMember(GroupImage group, string id, MemberUse use);

    /// <summary>Binds a newly allocated producer ID to the client's user, and returns the ID to give to the client.</summary>
    ProducerId IssueProducer(ProducerId allocated);

    /// <summary>Authorizes a producer ID outside of transactions. Codes: UnknownProducer, InvalidArgument, MetadataUnavailable.</summary>
    Error? AuthorizeProducer(ProducerId producer);

    /// <summary>Authorizes the management of ACLs, passwords or quotas, which needs the admin role or a Kafka ACL on the cluster.</summary>
    Error? AuthorizeSecurityAdmin(AclOperation operation);

    /// <summary>Whether the client is a cluster admin, or authentication is off.</summary>
    bool IsAdmin { get; }

    /// <summary>Checks a permission without recording a denial.</summary>
    bool IsAllowed(AclOperation operation, ResourceKind kind, string name);

    /// <summary>Whether a deny ACL hides the topic, or any topic that matches the pattern.</summary>
    bool IsTopicDenied(string topic);

    /// <summary>Returns whether a deny ACL forbids the action on one of the topics, and records that denial.</summary>
    bool RejectsByDenyRule(AccessActions action, IEnumerable<string> topics);

    /// <summary>Whether responses must omit the progress of a filtered group in a topic that the client may not consume.</summary>
    bool HidesLag(string group, string topic);

    /// <summary>How long the next audited request must wait, so that one tenant cannot rotate the audit log away.</summary>
    TimeSpan AuditDebt { get; }

    /// <summary>Adds an applied change to the audit record of the current request.</summary>
    void AuditChange(string change);

    /// <summary>Returns whether listings may show the resource to the client.</summary>
    bool IsVisible(ResourceKind kind, string name);

    /// <summary>
    /// Applies the connection and request quotas before each request of an authenticated client, and waits if throttled. Returns null to
    /// proceed; an error closes the connection. Codes: QuotaExceeded.
    /// </summary>
    ValueTask<Error?> AdmitAsync(string? clientId, CancellationToken cancellationToken);

    /// <summary>Charges the bytes about to be stored or sent. Zero bytes only query the quota.</summary>
    /// <returns>How long the client has to wait before its next request.</returns>
    ValueTask<TimeSpan> CountAsync(QuotaResource rate, long bytes, CancellationToken cancellationToken);

    /// <summary>Marks the start of a request other than Produce. Such requests never overlap.</summary>
    /// <param name="clientId">The client ID from the request header.</param>
    /// <param name="act">The name of the administrative operation; null for other requests.</param>
    void Begin(string? clientId, string? act);

    /// <summary>Audits a change that is a side effect of a request that is not audited itself.</summary>
    /// <param name="result">The outcome, as one word.</param>
    ValueTask AuditAsync(string operation, ResourceKind kind, string name, string result);

    /// <summary>Audits a request that clients may repeat often. Identical entries are aggregated.</summary>
    void AuditFrequent(string operation, string resource, string result);

    /// <summary>Marks the end of a request.</summary>
    /// <param name="result">The outcome, as one word.</param>
    ValueTask EndAsync(string result);
}
