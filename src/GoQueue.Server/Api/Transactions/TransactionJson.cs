using System.Text.Json.Serialization;
using GoQueue.Server.Protocols.Rest;

namespace GoQueue.Server.Api.Transactions;

/// <summary>Generated serializers for the JSON shapes of this feature.</summary>
[JsonSerializable(typeof(BeginBody))]
[JsonSerializable(typeof(TransactionBody))]
[JsonSerializable(typeof(TransactionAckBody))]
[JsonSerializable(typeof(TransactionNackBody))]
[JsonSerializable(typeof(TransactionRejectBody))]
[JsonSerializable(typeof(TransactionOffsetsBody))]
[JsonSerializable(typeof(AddPartitionBody))]
[JsonSerializable(typeof(InitProducerBody))]
[JsonSerializable(typeof(ProducerHeartbeatBody))]
internal sealed partial class TransactionJson : JsonSerializerContext
{
    public static readonly TransactionJson Strict = new(RestJson.StrictOptions());
}
