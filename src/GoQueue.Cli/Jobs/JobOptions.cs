using System.CommandLine;
using System.Globalization;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;
using GoQueue.Client;
using GoQueue.Contracts.V1;
using GoQueue.Core;

namespace GoQueue.Cli.Jobs;

/// <summary>The arguments and options with which the job commands name and select jobs.</summary>
internal sealed class JobOptions
{
    public Argument<string> Group { get; } = new("group") { Description = "Group name." };

    public Argument<string[]> Positions { get; } =
        new("position") { Description = "Position of a job, as PARTITION/OFFSET.", Arity = ArgumentArity.ZeroOrMore };

    public Option<string[]> Ids { get; } =
        OptionOf.Texts("--id", [], "Message id of a job, within the topic's job history or deduplication window.", "ID");

    public Option<string?> RunId { get; } = OptionOf.Text("--run-id", "Select this run of the unique job that --id names.", "RUN");

    public Option<JobState?> State { get; } =
        OptionOf.Choice(
            "--state",
            [],
            "Select the jobs in this state. Finished and cancelled jobs can only be listed, and need a job history.",
            ("waiting", JobState.Waiting),
            ("running", JobState.Running),
            ("retrying", JobState.Retrying),
            ("delayed", JobState.Delayed),
            ("throttled", JobState.Throttled),
            ("dead", JobState.Dead),
            ("finished", JobState.Finished),
            ("cancelled", JobState.Cancelled)
        );

    public Option<string?> Key { get; } = OptionOf.Text("--key", "Select only the jobs with this key.", "KEY");

    public Option<string?> Error { get; } =
        OptionOf.Text("--error", "Select only the jobs whose error contains this text, ignoring case.", "TEXT");

    /// <exception cref="CommandFailure">The text is not a position.</exception>
    public static (int Partition, long Offset) ParsePosition(string text) =>
        text.Split('/') is [string partition, string offset]
        && int.TryParse(partition, NumberStyles.None, CultureInfo.InvariantCulture, out int index)
        && long.TryParse(offset, NumberStyles.None, CultureInfo.InvariantCulture, out long value)
            ? (index, value)
            : throw CommandFailure.Usage($"'{text}' is not a position", "use PARTITION/OFFSET as goqueue job list prints it, such as 0/17");

    /// <exception cref="CommandFailure">The jobs are not named in exactly one way.</exception>
    public JobTarget ReadTarget(Session session, string topic)
    {
        string group = session.Get(Group);
        return (session.Get(Positions), session.Get(Ids)!, session.Get(State), session.IsGiven(Key) || session.IsGiven(Error)) switch
        {
            ({ Length: > 0 } positions, [], null, false) => JobTarget.At(group, topic, [.. positions.Select(ParsePosition)]),
            ([], { Length: > 0 } ids, null, false) => JobTarget.WithIds(group, topic, ids),
            ([], [], { } state, _) => JobTarget.InState(group, topic, state, session.Get(Key), session.Get(Error)),
            _ => throw CommandFailure.Usage(
                "name the jobs in exactly one way: by positions, by --id, or by --state with optional --key and --error",
                "see the positions with goqueue job list"
            ),
        };
    }
}
