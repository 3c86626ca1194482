using System.Collections.Frozen;
using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Quorum;
using GoQueue.Metadata.Tenants;
using GoQueue.Metadata.Topics;
using GoQueue.Server.Protocols.Grpc;
using GoQueue.Server.Runtime;
using Microsoft.AspNetCore.Http;

namespace GoQueue.Server.Protocols;

/// <summary>
/// Prevents a node with stale metadata from reporting that a resource does not exist. Handlers read the local image; a not-found
/// error is then confirmed with a quorum read before it is sent. If that read reveals the resource, <see cref="ServeAsync"/> serves the
/// request again. Successful requests never wait for the quorum.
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

    private static readonly Error Outdated = new(ErrorCode.MetadataUnavailable, "the metadata of this node was out of date; retry");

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

    /// <summary>
    /// Runs a handler, and runs it again if it missed a resource that was created through another node before the request. A not-found
    /// error has no effect, so the second run is the retry that the client would otherwise make.
    /// </summary>
    public async ValueTask<Result<T>> ServeAsync<TState, T>(HttpContext http, TState state, Func<TState, ValueTask<Result<T>>> handle)
    {
        try
        {
            Result<T> result = await handle(state);
            if (result.IsOk || !await WasOutdatedAsync(http, result.Error))
            {
                return result;
            }
        }
        catch (CallRejectedException rejected)
        {
            if (!await WasOutdatedAsync(http, rejected.Error))
            {
                throw;
            }
        }

        return await handle(state);
    }

    /// <summary>Returns true if the error came from stale metadata. The node has then caught up, and can serve the request again.</summary>
    public async ValueTask<bool> WasOutdatedAsync(HttpContext http, Error error)
    {
        if (NotFoundCode(ErrorCodes.Name(error.Code)) is null)
        {
            return false;
        }

        Error? replacement = await ConfirmAsync(http, error);
        if (replacement == Outdated)
        {
            http.Features.Set(broker.Image);
            return true;
        }

        http.Features.Set(new Confirmation(error.Code, replacement));
        return false;
    }

    /// <summary>Catches up before a REST endpoint runs, if its URL names a topic, or a group to read, that this node does not know.</summary>
    public async ValueTask AwaitNamedAsync(HttpContext http)
    {
        HttpRequest request = http.Request;
        bool isRead = HttpMethods.IsGet(request.Method);
        await AwaitTopicAsync(http, request.RouteValues["topic"] as string ?? (isRead ? (string?)request.Query["topic"] : null));
        if (
            isRead
            && request.RouteValues["group"] is string group
            && http.Features.Get<MetadataImage>()?.TryGetGroup(group, out _) == false
        )
        {
            await WasOutdatedAsync(http, new Error(ErrorCode.UnknownGroup, group));
        }
    }

    /// <summary>Catches up if this node does not know the topic. The caller then reports a topic that is still missing.</summary>
    public async ValueTask AwaitTopicAsync(HttpContext http, string? topic)
    {
        if (topic is not null && http.Features.Get<MetadataImage>() is { } image && !image.TryGetTopic(topic, out _))
        {
            await WasOutdatedAsync(http, new Error(ErrorCode.UnknownTopic, topic));
        }
    }

    /// <summary>Returns null if a not-found error is accurate, or else the retriable error to send instead.</summary>
    public async ValueTask<Error?> ConfirmAsync(HttpContext http, Error notFound)
    {
        if (http.Features.Get<Confirmation>() is { } known && known.Code == notFound.Code)
        {
            return known.Replacement;
        }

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
            ? Outdated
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

    /// <summary>The result of a request's quorum read, so that the request makes no second one.</summary>
    private sealed record Confirmation(ErrorCode Code, Error? Replacement);
}
