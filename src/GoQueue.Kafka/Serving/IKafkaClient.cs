using GoQueue.Core;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Tenants;

namespace GoQueue.Kafka.Serving;

/// <summary>Whoever is at the other end of a connection, and what it may do.</summary>
public interface IKafkaClient
{
    /// <summary>Its address, for people.</summary>
    string Address { get; }

    /// <summary>Name and version of its library, for people; empty until it has said them (KIP-511).</summary>
    string Software { get; set; }

    /// <summary>For the quotas of what it makes.</summary>
    Creator Creator { get; }

    /// <summary>Of its tenant.</summary>
    IPublishShare Share { get; }

    /// <summary>
    /// Tells its system at once what has arrived, while a request is not there as a whole. librdkafka lets its system gather small packets (Nagle): the end of a request is held back until what was sent before it is
    /// acknowledged, and that waits for an answer to travel with.
    /// </summary>
    void AcknowledgeReceived();

    /// <summary>It has to say who it is before anything else.</summary>
    bool MustLogIn { get; }

    /// <summary>The time until the client has to re-authenticate (KIP-368); null if its credential does not expire.</summary>
    TimeSpan? SessionLifetime { get; }

    /// <summary>Null while the credential of the connection is valid; otherwise the connection must close. Code: Unauthenticated.</summary>
    Error? RefuseSession();

    /// <summary>
    /// A fetch returns no records if the session ended while it waited. The connection stays open until the next request, because that
    /// request can be a re-authentication.
    /// </summary>
    bool HasSessionEnded { get; }

    /// <summary>Takes an API key as the password; the user's name says nothing. Codes: Unauthenticated.</summary>
    ValueTask<Error?> LogInAsync(string user, string password, CancellationToken cancellationToken);

    /// <summary>Takes a token of the issuer that the cluster trusts. Codes: Unauthenticated, MetadataUnavailable.</summary>
    ValueTask<Error?> LogInAsync(string token, CancellationToken cancellationToken);

    /// <summary>The next of the two messages of a login by SCRAM (RFC 5802), and what it is answered with. Codes: Unauthenticated, and the login begins anew.</summary>
    /// <param name="isLong">By SHA-512, not SHA-256.</param>
    ValueTask<Result<string>> ContinueScramAsync(bool isLong, string message, CancellationToken cancellationToken);

    /// <summary>How the cluster calls what the client names so.</summary>
    string Enter(string name);

    /// <summary>How the client calls what the cluster names so.</summary>
    string Leave(string name);

    /// <summary>The same for all names in a text for people.</summary>
    string LeaveText(string text);

    /// <summary>Null when the client may, else the refusal. Code: PermissionDenied.</summary>
    Error? Refuse(AccessActions action, ResourceKind kind, string name = "");

    /// <summary>For lists: whether the client may know of it.</summary>
    bool Shows(ResourceKind kind, string name);

    /// <summary>Before each request of who is known: its connection and the request count for quotas, and it waits as they say. Null when it may go on; else the connection ends. Codes: QuotaExceeded.</summary>
    ValueTask<Error?> AdmitAsync(string? clientId, CancellationToken cancellationToken);

    /// <summary>Counts what is about to be stored or sent, once everything earlier is paid for.</summary>
    /// <returns>How long the client has to wait before its next request.</returns>
    ValueTask<TimeSpan> CountAsync(QuotaResource rate, long bytes, CancellationToken cancellationToken);

    /// <summary>A request begins; never two at one time. Publishes are left out.</summary>
    /// <param name="clientId">What the client calls itself.</param>
    /// <param name="act">Of one that changes something for all, what that is; null for others.</param>
    void Begin(string? clientId, string? act);

    /// <summary>The request is over.</summary>
    /// <param name="result">How it ended, in a word.</param>
    ValueTask EndAsync(string result);
}
