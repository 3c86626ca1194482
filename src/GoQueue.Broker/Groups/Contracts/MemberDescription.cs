using GoQueue.Core;

namespace GoQueue.Broker.Groups;

public sealed record MemberDescription(string Member, string? InstanceId, string ClientHost, int Epoch, IReadOnlyList<string> Topics, IReadOnlyList<TopicPartition> Assignment)
{
    /// <summary>Name and version of its client, as that said them when it joined; null when it said nothing.</summary>
    public string? Client { get; init; }
}
