using System.CommandLine;
using GoQueue.Cli.Hosting;
using GoQueue.Client;
using GoQueue.Contracts.V1;

namespace GoQueue.Cli.DeadLetters;

/// <summary>The dead letters that a topic argument and <c>--group</c> select. A group can have its own dead-letter topic.</summary>
/// <param name="Topic">The dead-letter topic.</param>
/// <param name="Source">The source topic to filter by; null for all.</param>
internal sealed record DeadLetterSelection(string Topic, string? Group, string? Source)
{
    public static Option<string?> GroupOption() =>
        OptionOf.Text("--group", "Select only this group's dead letters, from its own dead-letter topic if it has one.", "GROUP");

    public static async Task<DeadLetterSelection> ResolveAsync(
        GoQueueClient client,
        string topic,
        string? group,
        CancellationToken cancellationToken
    )
    {
        bool mayHaveOwnTopic = group is not null && !GoQueueDeadLetters.IsDeadLetterTopic(topic);
        return mayHaveOwnTopic && await client.Groups.DescribeAsync(group!, cancellationToken) is { Settings.DeadLetterTopic: { } own }
            ? new DeadLetterSelection(own, group, topic)
            : new DeadLetterSelection(GoQueueDeadLetters.TopicOf(topic), group, null);
    }

    public bool Matches(DeadLetter deadLetter) =>
        (Group is null || deadLetter.Group == WithoutTenant(Group))
        && (Source is null || deadLetter.Source?.Topic == WithoutTenant(Source));

    public RedrivesPlanRequest ToRequest()
    {
        RedrivesPlanRequest request = new() { Topic = Topic };
        if (Group is not null)
        {
            request.GivenUpBy = Group;
        }

        if (Source is not null)
        {
            request.Source = Source;
        }

        return request;
    }

    /// <summary>A cluster administrator names resources with their tenant, but the headers omit it.</summary>
    private static string WithoutTenant(string name) => name[(name.IndexOf('/', StringComparison.Ordinal) + 1)..];
}
