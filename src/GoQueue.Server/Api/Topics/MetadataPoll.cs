using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Brokers;
using GoQueue.Metadata.Topics;
using GoQueue.Server.Configuration;
using GoQueue.Server.Protocols;
using GoQueue.Server.Runtime;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Topics;

/// <summary>
/// Implements <c>GetMetadata</c>, the long poll for routing metadata. A client keeps one call open to learn of a new leader as soon as this
/// node does. The call wakes on every metadata change but responds only to relevant ones.
/// </summary>
internal sealed class MetadataPoll(
    IMetadataView metadata,
    BrokerPorts ports,
    StaleMetadataGuard stale,
    GrpcLimits limits,
    TimeProvider time
)
{
    private const int MaxTopics = 10_000;

    public async ValueTask<Result<V1.GetMetadataResponse>> HandleAsync(V1.GetMetadataRequest request, CancellationToken cancellationToken)
    {
        if (request.WaitMs < 0 || request.KnownVersion < 0 || request.Topics.Count > MaxTopics)
        {
            return new Error(
                ErrorCode.InvalidArgument,
                $"known_version and wait_ms must not be negative, and at most {MaxTopics} topics can be specified"
            );
        }

        // A waiting call must not keep repeated names in memory, or look them up after each change.
        string[] distinct = [.. request.Topics.Distinct()];
        request.Topics.Clear();
        request.Topics.Add(distinct);
        MetadataImage image = metadata.Image;
        if (request.KnownVersion > 0 && request.WaitMs > 0)
        {
            image = await WaitAsync(request, image, cancellationToken);
        }

        if (request.Topics.All(name => image.TryGetTopic(name, out _)))
        {
            return Describe(request, image);
        }

        return await stale.CatchUpAsync() is { } unconfirmed ? unconfirmed : Describe(request, metadata.Image);
    }

    /// <summary>Returns the first image with a relevant change, or the current image on timeout.</summary>
    private async ValueTask<MetadataImage> WaitAsync(
        V1.GetMetadataRequest request,
        MetadataImage image,
        CancellationToken cancellationToken
    )
    {
        TimeSpan wait = TimeSpan.FromMilliseconds(Math.Min(request.WaitMs, limits.MaxFetchWait.TotalMilliseconds));
        using CancellationTokenSource over = new(wait, time);
        using CancellationTokenSource either = CancellationTokenSource.CreateLinkedTokenSource(over.Token, cancellationToken);
        while (!HasChanges(request, image))
        {
            try
            {
                image = await metadata.WaitForChangeAsync(Math.Max(image.Version, request.KnownVersion), either.Token);
            }
            catch (OperationCanceledException) when (over.IsCancellationRequested && !cancellationToken.IsCancellationRequested)
            {
                return metadata.Image;
            }
        }

        return image;
    }

    private static bool HasChanges(V1.GetMetadataRequest request, MetadataImage image)
    {
        if (image.Version <= request.KnownVersion)
        {
            return false; // this node lags behind what the client has seen
        }

        // A node that has registered since then may be new or have a new address. Its epoch is the log position of the registration.
        if (image.Brokers.Any(broker => broker.Epoch.Value >= request.KnownVersion))
        {
            return true;
        }

        foreach (string name in request.Topics)
        {
            // A missing topic always counts as a change; clients then stop requesting it.
            if (!image.TryGetTopic(name, out TopicImage? topic) || topic.LastChange > request.KnownVersion)
            {
                return true;
            }
        }

        return false;
    }

    private V1.GetMetadataResponse Describe(V1.GetMetadataRequest request, MetadataImage image)
    {
        V1.GetMetadataResponse response = new()
        {
            ClusterId = image.ClusterId ?? string.Empty,
            Node = metadata.Self.Value,
            FormatLevel = image.Level,
            Version = image.Version,
        };
        NodeList full = ports.IsOpen ? ports.Api.FullNodes() : NodeList.Empty;
        foreach (BrokerImage broker in image.Brokers)
        {
            Metadata.Brokers.Endpoint grpc = broker.Endpoints.Grpc;
            response.Nodes.Add(
                new V1.Node
                {
                    Id = broker.Node.Value,
                    Endpoint = grpc.Port == 0 ? string.Empty : grpc.ToString(),
                    Rack = broker.Rack ?? string.Empty,
                    Available = broker.MayLead,
                    DiskFull = full.Contains(broker.Node),
                }
            );
        }

        foreach (string name in request.Topics)
        {
            if (!image.TryGetTopic(name, out TopicImage? topic))
            {
                response.UnknownTopics.Add(name);
            }
            else if (topic.LastChange > request.KnownVersion)
            {
                response.Topics.Add(TopicMapping.ToWire(topic));
            }
        }

        return response;
    }
}
