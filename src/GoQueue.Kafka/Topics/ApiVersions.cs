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

    /// <summary>
    /// The features of Kafka 4.1. With transaction version 2, clients use a new producer epoch per transaction (KIP-890), as the broker
    /// does. A minimum version of 0 breaks some clients (KAFKA-17011).
    /// </summary>
    private static readonly ApiVersionsResponse.Feature[] Features =
    [
        new()
        {
            Name = "group.version",
            Lowest = 1,
            Highest = 1,
        },
        new()
        {
            Name = "metadata.version",
            Lowest = 7,
            Highest = 27,
        }, // 3.3-IV3 to 4.1-IV1
        new()
        {
            Name = "share.version",
            Lowest = 1,
            Highest = 1,
        },
        new()
        {
            Name = "transaction.version",
            Lowest = 1,
            Highest = TransactionProtocolV2.Feature,
        },
    ];

    private static readonly ApiVersionsResponse.ActiveFeature[] Active = Array.ConvertAll(
        Features,
        static feature => new ApiVersionsResponse.ActiveFeature
        {
            Name = feature.Name,
            Highest = feature.Highest,
            Lowest = feature.Highest,
        }
    );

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
