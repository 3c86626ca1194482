using GoQueue.Core;
using GoQueue.Metadata.Groups;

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

    /// <inheritdoc cref="MemberImage.Profile"/>
    public MemberProfile? Profile { get; init; }
}
