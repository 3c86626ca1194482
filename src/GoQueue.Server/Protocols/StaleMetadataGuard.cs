using System.Collections.Frozen;
using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Quorum;
using GoQueue.Metadata.Tenants;
using GoQueue.Metadata.Topics;
using GoQueue.Server.Runtime;
using Microsoft.AspNetCore.Http;

namespace GoQueue.Server.Protocols;

/// <summary>
/// Prevents a node with stale metadata from reporting that a resource does not exist. Handlers read the local image; a not-found
/// error is then confirmed with a quorum read before it is sent. Successful requests never wait for the quorum.
/// </summary>
internal sealed class StaleMetadataGuard(BrokerPorts broker, TimeProvider time)
{
    /// <summary>Long enough for a controller election.</summary>
    private static readonly TimeSpan QuorumTimeout = TimeSpan.FromSeconds(3);

    /// <summary>The not-found errors that come from the image. Schemas and transactions have their own quorum reads.</summary>
    private static readonly FrozenDictionary<string, ErrorCode> CodesByName = new[]
    {
        ErrorCode.UnknownTopic,
        ErrorCode.UnknownPartition,
        ErrorCode.UnknownGroup,
        ErrorCode.UnknownTenant,
        ErrorCode.UnknownNode,
        ErrorCode.UnknownJob,
    }.ToFrozenDictionary(ErrorCodes.Name, StringComparer.Ordinal);

    /// <summary>Calls whose response implies that other resources do not exist.</summary>
    private static readonly FrozenSet<string> Listings = FrozenSet.Create(
        StringComparer.OrdinalIgnoreCase,
        "/v1/topics",
        "/v1/groups",
        "/v1/tenants",
        "/goqueue.v1.GoQueue/ListTopics",
        "/goqueue.v1.Groups/List",
        "/goqueue.v1.Tenants/List"
    );

    private static readonly Error Unconfirmed = new(
        ErrorCode.MetadataUnavailable,
        "this node cannot reach the metadata quorum to verify that its metadata is current; retry, or use another node"
    );

    /// <summary>Returns the code with this name if errors with that code need confirmation.</summary>
    public static ErrorCode? NotFoundCode(string? name) =>
        name is not null && CodesByName.TryGetValue(name, out ErrorCode code) ? code : null;

    /// <summary>Records the image with which a request begins. Rejects listings until the node has reached the quorum once.</summary>
    public Error? Admit(HttpContext http)
    {
        if (broker.IfOpen is not { } running)
        {
            return null;
        }

        http.Features.Set(running.Metadata.Image);
        return !running.HasReachedQuorum() && Listings.Contains(http.Request.Path.Value ?? string.Empty) ? Unconfirmed : null;
    }

    /// <summary>Returns null if a not-found error is accurate, or else the retriable error to send instead.</summary>
    public async ValueTask<Error?> ConfirmAsync(HttpContext http, Error notFound)
    {
        MetadataImage? before = http.Features.Get<MetadataImage>();
        if (notFound.Code != ErrorCode.UnknownNode && before?.Role.Unrestored is { } unrestored)
        {
            return unrestored;
        }

        if (before is null || SharedQuorum() is null)
        {
            return null;
        }

        if (await ReadQuorumAsync() is { } unconfirmed)
        {
            return unconfirmed;
        }

        // An error identifies its resource only in its text. A false match merely causes one retry.
        return Added(notFound.Code, before, broker.Image)
            .Any(name => notFound.Detail.Contains(TenantName.Unqualified(name), StringComparison.Ordinal))
            ? new Error(ErrorCode.MetadataUnavailable, "the metadata of this node was out of date; retry")
            : null;
    }

    /// <summary>Returns null once the local image proves that a missing topic does not exist. Code: MetadataUnavailable.</summary>
    public async ValueTask<Error?> CatchUpAsync() => await ReadQuorumAsync() ?? broker.IfOpen?.Metadata.Image.Role.Unrestored;

    /// <summary>Waits until the local image has every change committed before the call.</summary>
    private async ValueTask<Error?> ReadQuorumAsync()
    {
        if (SharedQuorum() is not { } quorum)
        {
            return null;
        }

        using CancellationTokenSource timeout = new(QuorumTimeout, time);
        try
        {
            return (await quorum.ReadIndexAsync(timeout.Token)).IsOk ? null : Unconfirmed;
        }
        catch (OperationCanceledException)
        {
            return Unconfirmed;
        }
    }

    /// <summary>Returns null on the only member of a quorum, whose image is always current.</summary>
    private IMetadataQuorum? SharedQuorum() =>
        broker.IfOpen?.Quorum is { } quorum && !(quorum.Status.Members is [{ } only] && only.Member.Node == broker.Self) ? quorum : null;

    /// <summary>Returns the names and ids of the resources that were added between two images.</summary>
    private static IEnumerable<string> Added(ErrorCode code, MetadataImage before, MetadataImage after) =>
        code switch
        {
            ErrorCode.UnknownGroup => after
                .GroupsChangedSince(before.Version)
                .Where(group => !before.TryGetGroup(group.Id, out _))
                .Select(static group => group.Name),
            ErrorCode.UnknownTenant => after.Tenants.All.Except(before.Tenants.All).Select(static tenant => tenant.Name),
            ErrorCode.UnknownNode => after
                .Brokers.Where(node => !before.TryGetBroker(node.Node, out _))
                .Select(static node => node.Node.Value),
            ErrorCode.UnknownJob => after.Jobs.Keys.Except(before.Jobs.Keys).Select(static id => $"{id}"),
            _ => after
                .TopicsChangedSince(before.Version)
                .Where(topic => !before.TryGetTopic(topic.Id, out TopicImage? known) || known.Partitions.Count < topic.Partitions.Count)
                .SelectMany(static topic => new[] { topic.Name, topic.Id.ToString() }),
        };
}
