using GoQueue.Core;

namespace GoQueue.Broker.Groups;

/// <summary>Selects one page of a group's jobs in one state.</summary>
/// <param name="MaxJobs">1 to <see cref="MaxPage"/>.</param>
public sealed record JobSelection(JobState State, int MaxJobs)
{
    /// <summary>The most jobs in a page or in an action.</summary>
    public const int MaxPage = 1000;

    public const int MaxTextLength = 1000;

    /// <summary>Selects the jobs with exactly this key.</summary>
    public string? Key { get; init; }

    /// <summary>Selects the jobs whose error contains this text, ignoring case.</summary>
    public string? ErrorText { get; init; }

    /// <summary>Selects the jobs with exactly this <c>message-type</c> header. Requires format level 6.</summary>
    public string? Type { get; init; }

    /// <summary>Orders dead jobs by the time of their dead letters. Requires format level 6.</summary>
    public bool IsNewestFirst { get; init; }

    /// <summary>The token of the previous page.</summary>
    public string? PageToken { get; init; }

    /// <summary>Whether only its message shows that a job is selected.</summary>
    internal bool ReadsMessages => Key is not null || Type is not null;
}

/// <param name="NextToken">Null on the last page. A page with a token can have fewer jobs than were requested, or none.</param>
public sealed record JobPage(IReadOnlyList<Job> Jobs, string? NextToken)
{
    /// <summary>The partitions that this page has skipped.</summary>
    public IReadOnlyList<TopicPartition> Unavailable { get; init; } = [];
}
