using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Google.Protobuf;
using GoQueue.Broker.Forwarding;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Topics;
using GoQueue.Contracts.Json;
using GoQueue.Core;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Tenants;
using GoQueue.Metadata.Topics;
using GoQueue.Server.Configuration;
using GoQueue.Server.Protocols.Calls;
using GoQueue.Server.Protocols.Rest.Json;
using GoQueue.Server.Protocols.Routing;
using GoQueue.Server.Runtime;
using GoQueue.Server.Security;
using GoQueue.Server.Security.Audit;
using GoQueue.Server.Security.Tenants;

namespace GoQueue.Server.Protocols.Rest;

/// <summary>The services and request helpers that all REST endpoints share.</summary>
internal sealed class RestContext(
    ServerOptions options,
    ITopicRequests topics,
    IPartitionRoutes partitions,
    IMetadataView metadata,
    BodyMemory bodyMemory,
    NodeState node,
    Authorizer access,
    QuotaGate quotas,
    PublishRecorder recorder,
    StaleMetadataGuard stale,
    TimeProvider time
)
{
    public HttpOptions Limits { get; } = options.Http;

    public ITopicRequests Topics { get; } = topics;

    /// <summary>Operations on any partition, forwarded to the leader if necessary.</summary>
    public IPartitionRoutes Partitions { get; } = partitions;

    public NodeState Node { get; } = node;

    public Authorizer Access { get; } = access;

    public QuotaGate Quotas { get; } = quotas;

    public PublishRecorder Recorder { get; } = recorder;

    public StaleMetadataGuard Stale { get; } = stale;

    public TimeProvider Time { get; } = time;

    public UnixMillis Now => UnixMillis.From(Time);

    /// <summary>
    /// Publishes a batch and takes ownership of one reference. Reroutes messages whose keys have just moved to a new partition.
    /// </summary>
    public async ValueTask<PublishReceipt> PublishAsync(PublishRequest request)
    {
        using SharedBuffer batch = request.Batch;
        PublishReceipt receipt = await Partitions.PublishAsync(request with { Batch = batch.Retain() });
        return MessageRerouter.NeedsRerouting(request, receipt) ? await Moved().PublishAsync(request, receipt.Duplicates) : receipt;
    }

    public MessageRerouter Moved() => new(Partitions, metadata, Time);

    /// <summary>The body can arrive long after the headers, so the caller is authorized again.</summary>
    public async ValueTask<Result<RequestBody>> ReadBodyAsync(HttpContext context)
    {
        Result<RequestBody> body = await RequestBody.ReadAsync(context, Limits, bodyMemory);
        if (!body.IsOk || (Access.Reauthorize(context) ?? JsonListLimits.Check(body.Value.Span)) is not { } rejection)
        {
            return body;
        }

        body.Value.Dispose();
        return rejection;
    }

    private static bool Publishes(HttpContext context) =>
        context
            .GetEndpoint()
            ?.Metadata.GetOrderedMetadata<NeedsAttribute>()
            .Any(static need => need is { Action: AccessActions.Publish, Resource: ResourceKind.Topic }) == true;

    /// <summary>Reads a JSON body and applies quota delays to publishes. Returns null if an error response was sent.</summary>
    public async ValueTask<RequestBody?> ReadJsonAsync(HttpContext context)
    {
        if (await RequestBody.ReadJsonAsync(context, Limits, bodyMemory) is not { } body)
        {
            return null;
        }

        Error? exceeded =
            Quotas.IsOn && Publishes(context) ? await Quotas.EnterAsync(context, QuotaResource.PublishRate, body.Span.Length) : null;
        if ((exceeded ?? Access.Reauthorize(context)) is not { } rejection)
        {
            return body;
        }

        body.Dispose();
        await Problem.WriteAsync(context, rejection);
        return null;
    }

    /// <summary>
    /// Reads a protobuf message from a JSON body; an empty body is an empty message. Returns null if an error response was sent.
    /// </summary>
    public async Task<T?> ReadMessageAsync<T>(HttpContext context)
        where T : class, IMessage<T>, new()
    {
        using RequestBody? body = await ReadJsonAsync(context);
        if (body is null || await RejectLongListsAsync(context, body))
        {
            return null;
        }

        AuditTrail.RecordBody(context, body.Span);
        try
        {
            T message = body.Span.IsEmpty ? new T() : MessageJson.Read<T>(body.Span.ToArray());
            if ((Access.AuthorizeBody(context, message) ?? TimeFields.Check(message)) is not { } rejection)
            {
                return message;
            }

            await Problem.WriteAsync(context, rejection);
        }
        catch (Exception malformed) when (malformed is JsonException or InvalidOperationException)
        {
            // A lone surrogate causes InvalidOperationException.
            await Problem.WriteAsync(context, ErrorCode.MalformedRequest, malformed.Message);
        }

        return null;
    }

    /// <summary>Deserializes a JSON body and authorizes the resources that it names. Returns null if an error response was sent.</summary>
    public async Task<T?> ReadAsync<T>(HttpContext context, JsonTypeInfo<T> type)
        where T : class
    {
        using RequestBody? body = await ReadJsonAsync(context);
        if (body is null || await RejectLongListsAsync(context, body))
        {
            return null;
        }

        AuditTrail.RecordBody(context, body.Span);
        Error problem;
        try
        {
            if (JsonSerializer.Deserialize(body.Span, type) is { } value)
            {
                if (Access.AuthorizeBody(context, value) is not { } rejection)
                {
                    return value;
                }

                problem = rejection;
            }
            else
            {
                problem = new Error(ErrorCode.MalformedRequest, "the body is null, expected an object");
            }
        }
        catch (JsonException malformed)
        {
            problem = new Error(ErrorCode.MalformedRequest, BodyValidationError.Describe(body.Span, type, malformed));
        }
        catch (InvalidOperationException)
        {
            problem = new Error(ErrorCode.MalformedRequest, "a string contains an unpaired surrogate");
        }

        await Problem.WriteAsync(context, problem);
        return null;
    }

    /// <summary>Returns an error if the body names a different resource than the path.</summary>
    public static Error? CheckRouteValue(HttpContext context, string name, string inBody) =>
        inBody.Length == 0 || inBody == (string?)context.Request.RouteValues[name]
            ? null
            : new Error(ErrorCode.InvalidArgument, $"the {name} in the body differs from the {name} in the path");

    public static string GroupOf(HttpContext context) => (string)context.Request.RouteValues["group"]!;

    /// <summary>Returns the route's topic. The path is decoded only once, so a doubly encoded name is invalid.</summary>
    public Result<TopicImage> TopicOf(HttpContext context) => Topics.Describe((string)context.Request.RouteValues["topic"]!);

    /// <summary>Returns the route's partition after checking that it exists.</summary>
    public Result<(TopicImage Topic, TopicPartition Partition)> PartitionOf(HttpContext context)
    {
        if (!TopicOf(context).TryGet(out TopicImage? topic, out Error error))
        {
            return error;
        }

        string text = (string)context.Request.RouteValues["partition"]!;
        if (!int.TryParse(text, System.Globalization.NumberStyles.None, null, out int index))
        {
            return new Error(ErrorCode.InvalidArgument, "the partition in the path must be an integer of 0 or more");
        }

        return index < topic.Partitions.Count
            ? (topic, new TopicPartition(topic.Id, new PartitionIndex(index)))
            : UnknownPartition(topic, index);
    }

    public static Error UnknownPartition(TopicImage topic, int index) =>
        new(
            ErrorCode.UnknownPartition,
            $"topic {topic.Name} has partitions 0 to {topic.Partitions.Count - 1}; partition {index} does not exist"
        );

    /// <summary>Returns true if the body exceeds a list limit, in which case the error response has been written.</summary>
    private static async ValueTask<bool> RejectLongListsAsync(HttpContext context, RequestBody body)
    {
        if (JsonListLimits.Check(body.Span) is not { } error)
        {
            return false;
        }

        await Problem.WriteAsync(context, error);
        return true;
    }
}
