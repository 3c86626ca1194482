using System.Text;
using GoQueue.Core;
using GoQueue.Metadata.Topics;

namespace GoQueue.Metadata.Groups;

/// <summary>One member of a group as the metadata log knows it. When it was last heard of is known to the group's coordinator alone.</summary>
public sealed record MemberImage
{
    public const int MaxTopics = 1000;
    public const int MaxHostLength = 253;
    public static readonly TimeSpan MinSessionTimeout = TimeSpan.FromSeconds(1);
    public static readonly TimeSpan MaxSessionTimeout = TimeSpan.FromMinutes(30);

    public required MemberId Id { get; init; }

    /// <summary>What it joined with; no two members of a group have the same.</summary>
    public required JoinId JoinId { get; init; }

    /// <summary>Of a static member, which gets its partitions back when it returns in time (G7); else null.</summary>
    public string? InstanceId { get; init; }

    /// <summary>For people: its address, and in brackets behind it the client that it runs.</summary>
    public required string ClientHost { get; init; }

    /// <summary>Names and patterns (<see cref="TopicPattern"/>), in ordinal order. A topic that does not exist yet counts from its creation on. None where members assign.</summary>
    public required IReadOnlyList<string> Topics { get; init; }

    /// <summary>Without a heartbeat for so long it is out. Whole milliseconds.</summary>
    public required TimeSpan SessionTimeout { get; init; }

    /// <summary>The group epoch it joined with.</summary>
    public int Epoch { get; init; }

    /// <summary>It gets its work from another member, not from the group's assignor.</summary>
    public bool IsAssignedByMembers => Topics.Count == 0;

    /// <summary>What members read, each list once: most have the same as others.</summary>
    public static IEnumerable<IReadOnlyList<string>> SubscriptionsOf(IEnumerable<MemberImage> members) =>
        members.Select(static member => member.Topics).Distinct(ReferenceEqualityComparer.Instance).Cast<IReadOnlyList<string>>();

    /// <summary>Null when everything but id and epoch makes sense, else the refusal.</summary>
    public Error? Validate()
    {
        if (InstanceId is not null && GroupName.ValidateInstance(InstanceId) is { } wrongInstance)
        {
            return wrongInstance;
        }

        if (Topics.Count > MaxTopics)
        {
            return new Error(ErrorCode.InvalidArgument, $"a member must subscribe to 1 to {MaxTopics} topics, not {Topics.Count}");
        }

        for (int i = 0; i < Topics.Count; i++)
        {
            if (TopicPattern.Validate(Topics[i]) is { } wrongTopic)
            {
                return wrongTopic;
            }

            if (i > 0 && string.CompareOrdinal(Topics[i - 1], Topics[i]) >= 0)
            {
                return new Error(ErrorCode.InvalidArgument, $"topic {Topics[i]} of member {Id} is out of order or duplicated");
            }
        }

        bool fits = JoinId != default
            && ClientHost.Length <= MaxHostLength
            && Ascii.IsValid(ClientHost)
            && SessionTimeout >= MinSessionTimeout
            && SessionTimeout <= MaxSessionTimeout
            && SessionTimeout.Ticks % TimeSpan.TicksPerMillisecond == 0;
        return fits ? null : new Error(ErrorCode.InvalidArgument,
            $"a member needs a session timeout of {MinSessionTimeout.TotalSeconds} s to {MaxSessionTimeout.TotalMinutes} min and an "
            + $"ASCII host name, not {SessionTimeout.TotalSeconds} s and '{ClientHost}'");
    }
}
