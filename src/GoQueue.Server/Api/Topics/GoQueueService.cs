using GoQueue.Broker.Forwarding;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Producers;
using GoQueue.Broker.Topics;
using GoQueue.Core;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Topics;
using GoQueue.Server.Api.Browsing;
using GoQueue.Server.Api.Plans;
using GoQueue.Server.Protocols.Grpc;
using GoQueue.Server.Protocols.Rest;
using GoQueue.Server.Protocols.Routing;
using GoQueue.Server.Security;
using Grpc.Core;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Topics;

/// <summary>
/// The plain calls of <c>goqueue.v1.GoQueue</c>: each translates between the protocol and the broker's ports. Publishing and reading are served by
/// <see cref="Publishing.Grpc.PublishMethods"/> and <see cref="Reading.Grpc.ReadMethods"/>, which go before this class.
/// </summary>
internal sealed class GoQueueService(ITopicRequests topics, IPartitionRoutes partitions, IProducerRequests producers, Func<IGroupRequests> groups, Func<IDeletedTopicRequests> deleted, TopicChanges changes, TopicDeletion deletion, MessageRemoval removal, MessageSearch search, Func<TopicSurvey> survey, MetadataPoll metadata, AccessGate access) : V1.GoQueue.GoQueueBase
{
    [Needs(AccessActions.Create, ResourceKind.Topic, "name")]
    public override async Task<V1.CreateTopicResponse> CreateTopic(V1.CreateTopicRequest request, ServerCallContext context)
    {
        CreateTopic create = new(request.Name, request.Partitions == 0 ? null : request.Partitions, TopicMapping.ToPatch(request.Settings).OrRefuse()) { Creator = context.GetHttpContext().Caller().Creator };
        return new V1.CreateTopicResponse { Topic = Topic(await topics.CreateAsync(create, context.CancellationToken)) };
    }

    [Needs(AccessActions.Describe, ResourceKind.Topic, "name")]
    public override Task<V1.GetTopicResponse> GetTopic(V1.GetTopicRequest request, ServerCallContext context) =>
        Task.FromResult(new V1.GetTopicResponse { Topic = Topic(topics.Describe(request.Name)), Defaults = TopicMapping.ToWire(topics.Defaults) });

    [NeedsNoRight]
    public override Task<V1.ListTopicsResponse> ListTopics(V1.ListTopicsRequest request, ServerCallContext context)
    {
        HttpContext http = context.GetHttpContext();
        NamePage page = NamePage.Of(request.Search, request.HasPageSize ? request.PageSize : null, request.PageToken).OrRefuse();
        NamePageContent<TopicImage> content = page.Of(http, topics.List().Where(topic => access.Shows(http, ResourceKind.Topic, topic.Name)), static topic => topic.Name);
        V1.ListTopicsResponse answer = new() { Topics = { content.Page.Select(TopicMapping.ToWire) }, Total = content.Total };
        if (content.Next is { } next)
        {
            answer.NextPageToken = next;
        }

        return Task.FromResult(answer);
    }

    [NeedsNoRight]
    public override Task<V1.ListTopicStatsResponse> ListTopicStats(V1.ListTopicStatsRequest request, ServerCallContext context) => TopicStatsCall.AnswerAsync(survey(), context.GetHttpContext(), request);

    [Needs(AccessActions.Alter, ResourceKind.Topic, "name")]
    public override async Task<V1.AlterTopicResponse> AlterTopic(V1.AlterTopicRequest request, ServerCallContext context)
    {
        TopicSettingsPatch settings = UnsetSettings.Below(TopicMapping.ToPatch(request.Settings).OrRefuse(), request.Unset, topics.Defaults).OrRefuse();
        long? expectedVersion = request.HasExpectedVersion ? request.ExpectedVersion : null;
        Planned<TopicImage> ran = (await changes.AlterAsync(request, request.Name, settings, expectedVersion, context.CancellationToken)).OrRefuse();
        return new V1.AlterTopicResponse { Plan = ran.Plan, Topic = ran.Answer is { } topic ? TopicMapping.ToWire(topic) : null };
    }

    [Needs(AccessActions.Delete, ResourceKind.Topic, "name")]
    public override Task<V1.DeleteTopicResponse> DeleteTopic(V1.DeleteTopicRequest request, ServerCallContext context) => deletion.DeleteAsync(request, context.CancellationToken).AnswerAsync();

    [NeedsNoRight]
    public override Task<V1.ListDeletedTopicsResponse> ListDeletedTopics(V1.ListDeletedTopicsRequest request, ServerCallContext context) => Task.FromResult(DeletedTopicMapping.ToWire(deleted().ListDeleted()));

    [Needs(AccessActions.Delete, ResourceKind.Topic)]
    [Needs(AccessActions.Create, ResourceKind.Topic, NeedsAttribute.Handler)]
    public override async Task<V1.RestoreTopicResponse> RestoreTopic(V1.RestoreTopicRequest request, ServerCallContext context)
    {
        RestoreTopic restore = DeletedTopicMapping.FromWire(request).OrRefuse();
        if (DeletedTopicMapping.RefuseNewName(access, context.GetHttpContext(), request) is { } refusal)
        {
            throw Refusal.Of(refusal);
        }

        return new V1.RestoreTopicResponse { Topic = Topic(await deleted().RestoreAsync(restore, context.CancellationToken)) };
    }

    [Needs(AccessActions.Alter, ResourceKind.Topic, "name")]
    public override async Task<V1.AddPartitionsResponse> AddPartitions(V1.AddPartitionsRequest request, ServerCallContext context)
    {
        long? expectedVersion = request.HasExpectedVersion ? request.ExpectedVersion : null;
        Planned<TopicImage> ran = (await changes.AddPartitionsAsync(request, request.Name, request.Total, expectedVersion, context.CancellationToken)).OrRefuse();
        return new V1.AddPartitionsResponse { Plan = ran.Plan, Topic = ran.Answer is { } topic ? TopicMapping.ToWire(topic) : null };
    }

    [NeedsNoRight]
    public override async Task<V1.InitProducerResponse> InitProducer(V1.InitProducerRequest request, ServerCallContext context)
    {
        ProducerIdentity producer = (await producers.InitProducerAsync(context.CancellationToken)).OrRefuse();
        return new V1.InitProducerResponse { ProducerId = producer.Id.Value, ProducerEpoch = producer.Epoch };
    }

    [Needs(AccessActions.Consume, ResourceKind.Topic)]
    public override Task<V1.SearchMessagesResponse> SearchMessages(V1.SearchMessagesRequest request, ServerCallContext context) => search.AnswerAsync(context.GetHttpContext(), request, context.CancellationToken);

    [Needs(AccessActions.Describe, ResourceKind.Topic)]
    public override async Task<V1.GetOffsetsResponse> GetOffsets(V1.GetOffsetsRequest request, ServerCallContext context)
    {
        TopicPartition partition = PartitionLookup.Find(topics, request.Topic, request.Partition).OrRefuse().Partition;
        PartitionOffsets offsets = (await partitions.OffsetsAsync(partition, context.CancellationToken)).OrRefuse(partitions, partition);
        V1.GetOffsetsResponse response = new() { LogStartOffset = offsets.LogStart.Value, HighWatermark = offsets.HighWatermark.Value, LastStableOffset = offsets.LastStable.Value };
        if (request.HasTimeMs)
        {
            Offset found = (await partitions.OffsetForTimeAsync(partition, new UnixMillis(request.TimeMs), context.CancellationToken)).OrRefuse(partitions, partition);
            if (!found.IsNone)
            {
                response.OffsetForTime = found.Value;
            }
        }

        if (request.CountMessages)
        {
            response.Messages = (await groups().CountMessagesAsync(partition, offsets.HighWatermark, context.CancellationToken)).OrRefuse(partitions, partition);
        }

        return response;
    }

    [Needs(AccessActions.Delete, ResourceKind.Topic)]
    public override async Task<V1.DeleteMessagesResponse> DeleteMessages(V1.DeleteMessagesRequest request, ServerCallContext context)
    {
        if (request is { HasBeforeOffset: true, BeforeOffset: < 0 })
        {
            throw Refusal.Of(new Error(ErrorCode.InvalidArgument,
                $"before_offset is {request.BeforeOffset}; use 0 or more, or omit it to delete all messages"));
        }

        (TopicImage topic, TopicPartition partition) = PartitionLookup.Find(topics, request.Topic, request.Partition).OrRefuse();
        return (await removal.DeleteAsync(request, topic, partition, request.HasBeforeOffset ? new Offset(request.BeforeOffset) : Offset.None, context.CancellationToken)).OrRefuse(partitions, partition);
    }

    [EndsWithTheNode]
    [NeedsNoRight]
    public override async Task<V1.GetMetadataResponse> GetMetadata(V1.GetMetadataRequest request, ServerCallContext context)
    {
        // What the caller may not know of is asked for by a name that no topic has, so that it is answered, and waited for, like one that does not exist.
        const string Hidden = "?";
        for (int i = 0; access.IsOn && i < request.Topics.Count; i++)
        {
            request.Topics[i] = access.Shows(context.GetHttpContext(), ResourceKind.Topic, request.Topics[i]) ? request.Topics[i] : Hidden + request.Topics[i];
        }

        V1.GetMetadataResponse answer = (await metadata.AnswerAsync(request, context.CancellationToken)).OrRefuse();
        if (access.RefuseAfterWait(context.GetHttpContext()) is { } ended)
        {
            throw Refusal.Of(ended);
        }

        for (int i = answer.Topics.Count - 1; access.IsOn && i >= 0; i--)
        {
            if (!access.Shows(context.GetHttpContext(), ResourceKind.Topic, answer.Topics[i].Name)) // an ACL changed during the wait
            {
                answer.UnknownTopics.Add(Hidden + answer.Topics[i].Name);
                answer.Topics.RemoveAt(i);
            }
        }

        for (int i = 0; access.IsOn && i < answer.UnknownTopics.Count; i++)
        {
            if (answer.UnknownTopics[i].StartsWith(Hidden, StringComparison.Ordinal))
            {
                answer.UnknownTopics[i] = answer.UnknownTopics[i][Hidden.Length..];
                answer.DeniedTopics.Add(answer.UnknownTopics[i]);
            }
        }

        return answer;
    }

    private static V1.Topic Topic(Result<TopicImage> topic) => TopicMapping.ToWire(topic.OrRefuse());
}
