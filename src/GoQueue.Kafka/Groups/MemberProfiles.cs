using System.Net;
using GoQueue.Broker.Groups;
using GoQueue.Metadata.Groups;

namespace GoQueue.Kafka.Groups;

/// <summary>Converts between member profiles and the fields of Kafka's join and describe requests.</summary>
internal static class MemberProfiles
{
    /// <summary>Returns the profile of a member that uses the classic protocol.</summary>
    public static MemberProfile Of(JoinGroupRequest request, string clientId) =>
        new()
        {
            ClientId = Truncate(clientId),
            ProtocolType = Truncate(request.ProtocolType),
            Protocols = [.. request.Offers.Take(MemberProfile.MaxProtocols).Select(static offer => Truncate(offer.Name))],
            RebalanceTimeoutMillis = Math.Max(request.RebalanceMillis, request.SessionMillis), // version 0 has only a session timeout
            JoinsRounds = true,
            KafkaId = string.Empty,
            AllowsTakeover = request.InstanceId is not null,
        };

    /// <summary>Shortens a display text to the stored length without splitting a surrogate pair.</summary>
    public static string Truncate(string text)
    {
        const int Limit = MemberProfile.MaxTextLength;
        return text.Length <= Limit ? text : text[..(char.IsLowSurrogate(text[Limit]) ? Limit - 1 : Limit)];
    }

    /// <summary>
    /// Returns the member ID that clients see. As in Kafka, the ID of a classic member starts with its instance ID or client ID, because
    /// assignors sort the members by ID.
    /// </summary>
    public static string IdOf(string member, string? instance, MemberProfile? profile) =>
        profile is { JoinsRounds: true }
            ? $"{instance ?? profile.ClientId}-{(profile.KafkaId is null ? member : MemberId.ToUuid(member))}"
            : profile?.KafkaId ?? member;

    /// <summary>Returns the client-facing ID of a current member, or the given ID otherwise.</summary>
    public static string IdOf(string member, GroupImage? group) =>
        group is not null && group.FindMember(member).TryGet(out MemberImage? known, out _)
            ? IdOf(known.Id.ToString(), known.InstanceId, known.Profile)
            : member;

    /// <summary>Returns a member's host as Kafka does: a slash and the IP address.</summary>
    public static string HostOf(MemberDescription member) =>
        IPEndPoint.TryParse(member.ClientHost, out IPEndPoint? at)
            ? $"/{(at.Address.IsIPv4MappedToIPv6 ? at.Address.MapToIPv4() : at.Address)}"
            : member.ClientHost;

    /// <summary>Returns the client ID or, for a member without a profile, another name that identifies the member.</summary>
    public static string ClientIdOf(MemberDescription member) => member.Profile?.ClientId ?? member.InstanceId ?? member.Member;

    /// <summary>Returns the topics that a member subscribes to by name, without those that only its regular expression selects.</summary>
    public static IReadOnlyList<string> NamedTopicsOf(MemberProfile? profile, IReadOnlyList<string> topics) =>
        profile is { TopicRegex.Length: > 0 } ? profile.NamedTopics : topics;

    /// <summary>Returns a group's protocol type, which all members share, from the profile of the oldest member.</summary>
    public static string ProtocolTypeOf(MemberProfile? oldest) =>
        oldest is { ProtocolType.Length: > 0 } ? oldest.ProtocolType : Subscription.ProtocolType;

    /// <summary>
    /// Returns the protocol that most members prefer among those that all support. Without such a protocol, returns the broker's assignor.
    /// </summary>
    public static string ProtocolOf(GroupDescription group)
    {
        if (group.Members.Count == 0)
        {
            return string.Empty;
        }

        IReadOnlyList<string>[] offers = [.. group.Members.Select(static member => member.Profile?.Protocols ?? [])];
        HashSet<string> common = [.. offers[0]];
        Array.ForEach(offers, common.IntersectWith);
        return common.Count == 0
            ? group.Assignor.ToString().ToLowerInvariant()
            : offers.CountBy(offer => offer.First(common.Contains)).MaxBy(static votes => votes.Value).Key;
    }
}
