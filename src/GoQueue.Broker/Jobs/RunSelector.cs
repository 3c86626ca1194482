using GoQueue.Partitions.Jobs;

namespace GoQueue.Broker.Jobs;

/// <summary>Selects among the jobs with one message id. An odd value is the token of one unique job.</summary>
internal readonly record struct RunSelector(long Value)
{
    public static RunSelector Any => default;

    /// <summary>The jobs that are not unique. Their id identifies one message.</summary>
    public static RunSelector Plain => new(2);

    /// <summary>Like <see cref="Plain"/>, for the jobs that a redrive can have published.</summary>
    public static RunSelector PlainCopies => new(4);

    public bool IsToken => long.IsOddInteger(Value);

    public bool Selects(IdEntry job) =>
        IsToken ? job.Token == Value : this == Any || (job.Token == 0 && (this == Plain || !job.Transaction.IsNone));
}
