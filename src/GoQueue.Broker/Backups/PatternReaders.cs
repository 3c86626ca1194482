using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Backups;

/// <summary>Finds the groups that would receive a restored copy through a pattern, and so process finished messages again.</summary>
internal static class PatternReaders
{
    /// <summary>Returns an error if a group that is not paused has a pattern that matches both names.</summary>
    public static Error? Check(MetadataImage image, string source, string copy) =>
        image.Groups.FirstOrDefault(group => !group.IsPaused && MatchesBoth(group, source, copy)) is { } live
            ? new Error(
                ErrorCode.PreconditionFailed,
                $"group {live.Name} has a pattern that matches {copy}, so it would process finished messages of {source} again; "
                    + "choose a name outside the pattern, or pause the group"
            )
            : null;

    /// <summary>Also names the groups without declared topics, whose patterns only their clients know.</summary>
    /// <param name="readers">The groups that have state in the source topic.</param>
    public static IEnumerable<string> Warnings(MetadataImage image, GroupImage[] readers, string source, string copy) =>
        from live in image.Groups
        let isUndeclared = live.Settings is not { Topics.Count: > 0 } && Array.Exists(readers, saved => saved.Name == live.Name)
        where source != copy && (isUndeclared || MatchesBoth(live, source, copy))
        select $"group {live.Name} processes finished messages again if it consumes a pattern that matches {copy}";

    private static bool MatchesBoth(GroupImage group, string source, string copy) =>
        source != copy
        && MemberImage
            .SubscriptionsOf(group.Members)
            .Append(group.Settings?.Topics ?? [])
            .Any(topics =>
                !topics.Contains(copy, StringComparer.Ordinal) && TopicPattern.Selects(topics, source) && TopicPattern.Selects(topics, copy)
            );
}
