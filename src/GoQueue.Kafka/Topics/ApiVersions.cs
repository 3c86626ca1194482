using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Transactions;

namespace GoQueue.Kafka.Topics;

internal sealed partial class ApiVersionsRequest
{
    private static readonly ApiVersionsResponse.Versions[] All =
    [
        .. Api.All.Select(static api => new ApiVersionsResponse.Versions
        {
            Key = (short)api.Key,
            Oldest = api.Announced,
            Newest = api.Newest,
        }),
    ];

    /// <summary>Clients that support this feature use a new producer epoch per transaction (KIP-890), as the broker does.</summary>
    private static readonly ApiVersionsResponse.ActiveFeature[] Active =
    [
        new()
        {
            Name = "transaction.version",
            Highest = TransactionProtocolV2.Feature,
            Lowest = TransactionProtocolV2.Feature,
        },
    ];

    // A minimum version of 0 breaks some clients (KAFKA-17011).
    private static readonly ApiVersionsResponse.Feature[] Features =
    [
        new()
        {
            Name = "transaction.version",
            Highest = TransactionProtocolV2.Feature,
            Lowest = 1,
        },
    ];

    /// <param name="error">
    /// UnsupportedVersion if the request version is unknown. The client then retries with a listed version (KIP-511).
    /// </param>
    public static void Write(ResponseWriter to, KafkaError error) =>
        new ApiVersionsResponse
        {
            Error = error,
            Requests = All,
            Features = Features,
            FeaturesEpoch = 0,
            Active = Active,
        }.Write(to);
}
