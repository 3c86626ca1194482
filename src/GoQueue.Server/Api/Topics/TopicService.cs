using GoQueue.Broker.Topics;
using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Topics;
using GoQueue.Server.Api.Plans;
using GoQueue.Server.Protocols.Grpc;
using GoQueue.Server.Protocols.Rest;
using GoQueue.Server.Security;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Topics;

/// <summary>The handlers of the topic calls.</summary>
internal sealed class TopicService(
    ITopicRequests topics,
    Func<IDeletedTopicRequests> deleted,
    TopicChanges changes,
    MetadataPoll metadata,
    Authorizer access
)
{
    public async ValueTask<Result<V1.CreateTopicResponse>> CreateTopicAsync(
        V1.CreateTopicRequest request,
        HttpContext http,
        CancellationToken cancellationToken
    )
    {
        TopicSettingsPatch settings = TopicMapping.ToPatch(request.Settings).OrThrowRpc() with { UsesKafkaBounds = request.KafkaBounds };
        int? count = request.Partitions == 0 ? null : request.Partitions;
        return new V1.CreateTopicResponse { Topic = Topic(await CreateAsync(request.Name, count, settings, http, cancellationToken)) };
    }

    /// <param name="count">The number of partitions; null uses the default.</param>
    public ValueTask<Result<TopicImage>> CreateAsync(
        string name,
        int? count,
        TopicSettingsPatch settings,
        HttpContext http,
        CancellationToken cancellationToken
    ) => topics.CreateAsync(new CreateTopic(name, count, settings) { Creator = access.CreatorOf(http) }, cancellationToken);

    public Result<V1.GetTopicResponse> GetTopic(V1.GetTopicRequest request) =>
        new V1.GetTopicResponse { Topic = Topic(topics.Describe(request.Name)), Defaults = TopicMapping.ToWire(topics.Defaults) };

    public Result<V1.ListTopicsResponse> ListTopics(V1.ListTopicsRequest request, HttpContext http)
    {
        NamePage page = NamePage.Of(request.Search, request.HasPageSize ? request.PageSize : null, request.PageToken).OrThrowRpc();
        NamePageContent<TopicImage> content = List(page, http);
        V1.ListTopicsResponse response = new() { Topics = { content.Page.Select(TopicMapping.ToWire) }, Total = content.Total };
        if (content.Next is { } next)
        {
            response.NextPageToken = next;
        }

        if (http.Features.Get<MetadataImage>()?.Role.Unrestored is { } unrestored)
        {
            response.Notice = unrestored.Detail;
        }

        return response;
    }

    /// <summary>One page of the topics that the caller may see.</summary>
    public NamePageContent<TopicImage> List(NamePage page, HttpContext http) =>
        page.Of(http, topics.List().Where(topic => access.IsVisible(http, ResourceKind.Topic, topic.Name)), static topic => topic.Name);

    public V1.ListDeletedTopicsResponse ListDeleted() => DeletedTopicMapping.ToWire(deleted().ListDeleted());

    public async ValueTask<Result<V1.AlterTopicResponse>> AlterTopicAsync(V1.AlterTopicRequest request, CancellationToken cancellationToken)
    {
        TopicSettingsPatch settings = UnsetSettings
            .MergeDefaults(TopicMapping.ToPatch(request.Settings).OrThrowRpc(), request.Unset, topics.Defaults)
            .OrThrowRpc() with
        {
            UsesKafkaBounds = request.KafkaBounds,
        };
        long? expectedVersion = request.HasExpectedVersion ? request.ExpectedVersion : null;
        Planned<TopicImage> ran = (
            await changes.AlterAsync(request, request.Name, settings, expectedVersion, cancellationToken)
        ).OrThrowRpc();
        return new V1.AlterTopicResponse { Plan = ran.Plan, Topic = ran.Applied is { } topic ? TopicMapping.ToWire(topic) : null };
    }

    public async ValueTask<Result<V1.RestoreTopicResponse>> RestoreTopicAsync(
        V1.RestoreTopicRequest request,
        HttpContext http,
        CancellationToken cancellationToken
    )
    {
        RestoreTopic restore = DeletedTopicMapping.FromWire(request).OrThrowRpc();
        if (DeletedTopicMapping.AuthorizeNewName(access, http, request) is { } rejection)
        {
            throw GrpcErrors.Of(rejection);
        }

        return new V1.RestoreTopicResponse { Topic = Topic(await deleted().RestoreAsync(restore, cancellationToken)) };
    }

    public async ValueTask<Result<V1.AddPartitionsResponse>> AddPartitionsAsync(
        V1.AddPartitionsRequest request,
        CancellationToken cancellationToken
    )
    {
        long? expectedVersion = request.HasExpectedVersion ? request.ExpectedVersion : null;
        Planned<TopicImage> ran = (
            await changes.AddPartitionsAsync(request, request.Name, request.Total, expectedVersion, cancellationToken)
        ).OrThrowRpc();
        return new V1.AddPartitionsResponse { Plan = ran.Plan, Topic = ran.Applied is { } topic ? TopicMapping.ToWire(topic) : null };
    }

    public async ValueTask<Result<V1.GetMetadataResponse>> GetMetadataAsync(
        V1.GetMetadataRequest request,
        HttpContext http,
        CancellationToken cancellationToken
    )
    {
        // Replace hidden topics with invalid names, so that their response and timing match those of nonexistent topics.
        const string Hidden = "?";
        for (int i = 0; access.IsOn && i < request.Topics.Count; i++)
        {
            request.Topics[i] = access.IsVisible(http, ResourceKind.Topic, request.Topics[i])
                ? request.Topics[i]
                : Hidden + request.Topics[i];
        }

        V1.GetMetadataResponse response = (await metadata.HandleAsync(request, cancellationToken)).OrThrowRpc();
        if (access.Reauthorize(http) is { } ended)
        {
            throw GrpcErrors.Of(ended);
        }

        for (int i = response.Topics.Count - 1; access.IsOn && i >= 0; i--)
        {
            if (!access.IsVisible(http, ResourceKind.Topic, response.Topics[i].Name)) // an ACL changed during the wait
            {
                response.UnknownTopics.Add(Hidden + response.Topics[i].Name);
                response.Topics.RemoveAt(i);
            }
        }

        for (int i = 0; access.IsOn && i < response.UnknownTopics.Count; i++)
        {
            if (response.UnknownTopics[i].StartsWith(Hidden, StringComparison.Ordinal))
            {
                response.UnknownTopics[i] = response.UnknownTopics[i][Hidden.Length..];
                response.DeniedTopics.Add(response.UnknownTopics[i]);
            }
        }

        return response;
    }

    private static V1.Topic Topic(Result<TopicImage> topic) => TopicMapping.ToWire(topic.OrThrowRpc());
}
