namespace GoQueue.Kafka.Protocol;

/// <summary>Parses a request body in the reader's API version.</summary>
internal delegate KafkaRequest ReadRequest(ref BodyReader from);

/// <summary>
/// A Kafka API and its supported versions. The range includes at least those of Kafka 4 (KIP-896) and has no gaps, because some clients
/// check only the newest version.
/// </summary>
/// <param name="Oldest">The oldest supported version.</param>
/// <param name="FirstFlexible">The first version with varint lengths and tagged fields; -1 for none.</param>
internal sealed record Api(ApiKey Key, short Oldest, short Newest, short FirstFlexible, ReadRequest Read)
{
    public static IReadOnlyList<Api> All => ApiTable.All;

    /// <summary>
    /// The oldest advertised version. Clients do not send versions older than they need, but librdkafka 2.0 interprets a higher minimum as
    /// missing compression support.
    /// </summary>
    public short Announced { get; init; } = Oldest;

    /// <summary>The name used in metrics and logs.</summary>
    public string Name { get; } = Key.ToString();

    /// <summary>Whether the API is an administrative operation that changes shared state.</summary>
    public bool IsAudited { get; init; }

    public bool IsFlexible(short version) => FirstFlexible >= 0 && version >= FirstFlexible;

    public static Api? Find(short key) => All.FirstOrDefault(api => (short)api.Key == key);
}
