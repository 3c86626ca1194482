using System.Text.RegularExpressions;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Kafka.Serving;
using GoQueue.Metadata;
using GoQueue.Metadata.Groups;

namespace GoQueue.Kafka.Groups;

/// <summary>
/// Resolves the regular expression that the member on one connection subscribes to. Like RE2, which Kafka uses, it matches in linear time
/// and rejects lookarounds and backreferences. The result is cached until the expression or the metadata changes. Not thread-safe.
/// </summary>
internal sealed class TopicRegex
{
    private string? compiledPattern;
    private Regex? regex;
    private long? matchedVersion;
    private string[] matches = [];

    /// <summary>Returns the internal names of the visible topics whose whole name matches. Errors: InvalidArgument.</summary>
    public Result<string[]> Resolve(string pattern, MetadataImage image, ClientNames names)
    {
        if (image.Level < FeatureLevel.KafkaGroups)
        {
            return new Error(ErrorCode.InvalidArgument, "regular expressions require format level 2; upgrade every node");
        }

        if (regex is null || pattern != compiledPattern)
        {
            if (!Compile(pattern).TryGet(out Regex? compiled, out Error invalid))
            {
                return invalid;
            }

            (regex, compiledPattern, matchedVersion) = (compiled, pattern, null);
        }

        if (matchedVersion != image.Version)
        {
            matches = [.. names.ListedTopics().Select(static topic => topic.Name).Where(name => regex.IsMatch(names.ToExternal(name)))];
            matchedVersion = image.Version;
        }

        return matches;
    }

    /// <summary>Returns an expression that matches whole names. Errors: InvalidArgument.</summary>
    public static Result<Regex> Compile(string pattern)
    {
        // .NET would accept a POSIX class, but with a different meaning.
        if (pattern.Length > MemberProfile.MaxTextLength || pattern.Contains("[:", StringComparison.Ordinal))
        {
            return new Error(
                ErrorCode.InvalidArgument,
                $"a regular expression must have at most {MemberProfile.MaxTextLength} characters and no POSIX class such as [:alpha:]"
            );
        }

        try
        {
            // Parse the expression alone first, because the enclosing group could balance its stray parentheses.
            Regex parsed = new(pattern, RegexOptions.ExplicitCapture, Regex.InfiniteMatchTimeout);
            return new Regex(
                $"^(?:{parsed})$",
                RegexOptions.ExplicitCapture | RegexOptions.CultureInvariant | RegexOptions.NonBacktracking,
                Regex.InfiniteMatchTimeout
            );
        }
        catch (Exception invalid) when (invalid is ArgumentException or NotSupportedException)
        {
            return new Error(ErrorCode.InvalidArgument, invalid.Message);
        }
    }
}
