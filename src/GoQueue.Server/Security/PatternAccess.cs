using GoQueue.Core.Peers;
using GoQueue.Metadata;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;

namespace GoQueue.Server.Security;

/// <summary>Lets a pattern skip the topics that its subscriber may not consume, as a regular expression does in Kafka.</summary>
internal static class PatternAccess
{
    /// <summary>
    /// Returns a predicate for the topics to skip, or null for none. A topic that is subscribed by name is never skipped, and neither are
    /// those of a pattern that is denied as a whole, so that the consumer gets an error.
    /// </summary>
    public static Func<string, bool>? SkippedTopics(this Authorizer access, Caller caller, IReadOnlyList<string> subscription) =>
        access.IsOn && subscription.Any(TopicPattern.IsPattern) ? Find(access, caller, subscription) : null;

    /// <summary>Returns the predicate for the caller's own member. Below format level 3, the assignor cannot skip topics.</summary>
    public static Func<string, bool>? SkippedTopics(
        this Authorizer access,
        Caller caller,
        MetadataImage image,
        string group,
        string member
    ) =>
        access.IsOn
        && image.Level >= FeatureLevel.MemberIdentities
        && image.TryGetGroup(group, out GroupImage? found)
        && found.FindMember(member, MemberUse.Act) is { } known
        && known.Topics.Any(TopicPattern.IsPattern)
        && (known.Owner.IsNone || known.Owner == caller.MemberOwner)
            ? Find(access, caller, known.Topics) ?? (known.ExcludedTopics.Count > 0 ? static _ => false : null)
            : null;

    private static Func<string, bool>? Find(Authorizer access, Caller caller, IReadOnlyList<string> subscription)
    {
        string[] partial =
        [
            .. subscription.Where(text => TopicPattern.IsPattern(text) && IsDenied(text) && access.MaySubscribe(caller, text)),
        ];
        return partial.Length == 0
            ? null
            : topic => TopicPattern.Selects(partial, topic) && IsDenied(topic) && !subscription.Contains(topic);

        bool IsDenied(string name) => !access.Decide(caller, AccessActions.Consume, ResourceKind.Topic, name).IsAllowed;
    }
}
