using GoQueue.Core;
using GoQueue.Core.Peers;

namespace GoQueue.Metadata.Groups;

/// <summary>The optional attributes of a group member, which Kafka clients send when they join. Requires format level 2.</summary>
public sealed record MemberProfile
{
    public const int MaxTextLength = 1024;
    public const int MaxProtocols = 16;

    /// <summary>The client id, for display.</summary>
    public string ClientId { get; init; } = string.Empty;

    /// <summary>The protocol type, such as <c>consumer</c> or <c>connect</c>, for display. Empty if the client sent none.</summary>
    public string ProtocolType { get; init; } = string.Empty;

    /// <summary>The names of the supported assignment protocols in order of preference, for display.</summary>
    public IReadOnlyList<string> Protocols { get; init; } = [];

    /// <summary>How long the member may take to release a revoked partition. 0 selects the coordinator's default.</summary>
    public int RebalanceTimeoutMillis { get; init; }

    /// <summary>A joining static member replaces a live member with the same instance id if both members set this.</summary>
    public bool AllowsTakeover { get; init; }

    /// <summary>The broker can assign the member's partitions, even if the subscription is empty.</summary>
    public bool IsAssignedByBroker { get; init; }

    /// <summary>The member uses Kafka's classic protocol. While all members do, their leader assigns the partitions.</summary>
    public bool JoinsRounds { get; init; }

    /// <summary>
    /// The subscribed regular expression; empty for none. The listener resolves it into <see cref="MemberImage.Topics"/>, because the
    /// result depends on the client's permissions.
    /// </summary>
    public string TopicRegex { get; init; } = string.Empty;

    /// <summary>The topics that are subscribed by name in addition to <see cref="TopicRegex"/>. Empty without an expression.</summary>
    public IReadOnlyList<string> NamedTopics { get; init; } = [];

    /// <summary>
    /// The member id that Kafka clients see. A member of the classic protocol has an empty text, because its id is derived from its number.
    /// Null selects the native id. Requires format level 3.
    /// </summary>
    public string? KafkaId { get; init; }

    /// <summary>An upper bound of the encoded size. A text takes a 4-byte length and up to 3 bytes per character.</summary>
    public int MaxEncodedBytes => 16 + Texts.Sum(static text => 4 + (3 * text.Length));

    private IEnumerable<string> Texts => [ClientId, ProtocolType, TopicRegex, KafkaId ?? string.Empty, .. Protocols, .. NamedTopics];

    /// <summary>Returns the part of the profile that a cluster with this format level can store.</summary>
    public MemberProfile? At(byte level) =>
        level switch
        {
            < FeatureLevel.KafkaGroups => null,
            < FeatureLevel.MemberIdentities => this with { KafkaId = null },
            _ => this,
        };

    /// <summary>Returns null if the profile is valid, or else the error.</summary>
    public Error? Validate() =>
        RebalanceTimeoutMillis >= 0
        && Protocols.Count <= MaxProtocols
        && NamedTopics.Count <= MemberImage.MaxTopics
        && Texts.All(static text => text.Length <= MaxTextLength)
            ? null
            : new Error(
                ErrorCode.InvalidArgument,
                $"a member is limited to {MaxProtocols} protocols, {MemberImage.MaxTopics} topics and {MaxTextLength} characters per "
                    + "name, and its rebalance timeout must not be negative"
            );
}
