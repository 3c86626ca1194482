using GoQueue.Core;

namespace GoQueue.Broker.Groups;

public sealed record MemberDescription(
    string Member,
    string? InstanceId,
    string ClientHost,
    int Epoch,
    IReadOnlyList<string> Topics,
    IReadOnlyList<TopicPartition> Assignment
)
{
    /// <summary>The client name and version reported on join, or null.</summary>
    public string? Client { get; init; }
}
