using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using GoQueue.Server.Api.Access;
using GoQueue.Server.Api.Browsing;
using GoQueue.Server.Api.DeadLetters;
using GoQueue.Server.Api.Delayed;
using GoQueue.Server.Api.Groups;
using GoQueue.Server.Api.Node;
using GoQueue.Server.Api.Publishing;
using GoQueue.Server.Api.Reading;
using GoQueue.Server.Api.Schedules;
using GoQueue.Server.Api.Topics;
using GoQueue.Server.Api.Transactions;
using GoQueue.Server.Protocols.OpenApi;

namespace GoQueue.Server.Protocols.Rest;

/// <summary>
/// JSON of everything that is not on the hot path, generated at compile time and read strictly. The message shapes are here for the API
/// description; their own parser and writer never make these objects.
/// </summary>
[JsonSerializable(typeof(CreateTopicBody))]
[JsonSerializable(typeof(AlterTopicBody))]
[JsonSerializable(typeof(AddPartitionsBody))]
[JsonSerializable(typeof(TopicAnswer))]
[JsonSerializable(typeof(TopicListAnswer))]
[JsonSerializable(typeof(TopicStatsAnswer))]
[JsonSerializable(typeof(BrowseAnswer))]
[JsonSerializable(typeof(DecodedAnswer))]
[JsonSerializable(typeof(AuditAnswer))]
[JsonSerializable(typeof(LeasesAnswer))]
[JsonSerializable(typeof(RatesAnswer))]
[JsonSerializable(typeof(MessageStateAnswer))]
[JsonSerializable(typeof(LetterListAnswer))]
[JsonSerializable(typeof(LetterReasonsAnswer))]
[JsonSerializable(typeof(SessionAnswer))]
[JsonSerializable(typeof(ProducerAnswer))]
[JsonSerializable(typeof(PublishBody))]
[JsonSerializable(typeof(PublishAnswer))]
[JsonSerializable(typeof(BatchBody))]
[JsonSerializable(typeof(BatchAnswer))]
[JsonSerializable(typeof(MessagesAnswer))]
[JsonSerializable(typeof(OffsetsAnswer))]
[JsonSerializable(typeof(MoveDelayedBody))]
[JsonSerializable(typeof(DelayedListAnswer))]
[JsonSerializable(typeof(CreateScheduleBody))]
[JsonSerializable(typeof(DelayStatsAnswer))]
[JsonSerializable(typeof(ScheduleListAnswer))]
[JsonSerializable(typeof(RunsAnswer))]
[JsonSerializable(typeof(PollBody))]
[JsonSerializable(typeof(PollAnswer))]
[JsonSerializable(typeof(AckBody))]
[JsonSerializable(typeof(NackBody))]
[JsonSerializable(typeof(RejectBody))]
[JsonSerializable(typeof(VisibilityBody))]
[JsonSerializable(typeof(SettleAnswer))]
[JsonSerializable(typeof(JoinBody))]
[JsonSerializable(typeof(HeartbeatBody))]
[JsonSerializable(typeof(LeaveBody))]
[JsonSerializable(typeof(CommitBody))]
[JsonSerializable(typeof(ResetOffsetsBody))]
[JsonSerializable(typeof(PauseBody))]
[JsonSerializable(typeof(BeginBody))]
[JsonSerializable(typeof(TransactionBody))]
[JsonSerializable(typeof(TransactionPublishBody))]
[JsonSerializable(typeof(TransactionAckBody))]
[JsonSerializable(typeof(TransactionNackBody))]
[JsonSerializable(typeof(TransactionRejectBody))]
[JsonSerializable(typeof(TransactionOffsetsBody))]
[JsonSerializable(typeof(AddPartitionBody))]
[JsonSerializable(typeof(EndedAnswer))]
[JsonSerializable(typeof(InitProducerBody))]
[JsonSerializable(typeof(ProducerHeartbeatBody))]
[JsonSerializable(typeof(ReliabilityAnswer))]
[JsonSerializable(typeof(HealthAnswer))]
[JsonSerializable(typeof(IndexAnswer))]
[JsonSerializable(typeof(ProblemAnswer))]
internal sealed partial class RestJson : JsonSerializerContext
{
    /// <summary>With the strict options; the generated default instance has none of them.</summary>
    public static readonly RestJson Strict = new(new JsonSerializerOptions
    {
        PropertyNamingPolicy = JsonNamingPolicy.CamelCase,
        UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
        AllowDuplicateProperties = false,
        MaxDepth = Json.StrictJson.MaxDepth,
        NumberHandling = JsonNumberHandling.Strict,
        RespectNullableAnnotations = true,
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    });
}
