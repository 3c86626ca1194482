using GoQueue.Broker;

namespace GoQueue.Sqs.Sns.Publishing;

/// <summary>Counts what has happened to copies.</summary>
internal static class CopyMetrics
{
    /// <param name="group">The group of the SNS topic.</param>
    public static void CountCopies(this BrokerApi broker, string group, string result, int count)
    {
        if (count > 0)
        {
            broker.Publishes.Routed(group, result, count);
        }
    }

    /// <summary>Counts the results, and one rejected publish for each queue with an error.</summary>
    public static void CountCopies(this BrokerApi broker, string group, List<Copy> copies)
    {
        foreach ((string result, int count) in copies.CountBy(static copy => copy.Result, StringComparer.Ordinal))
        {
            broker.CountCopies(group, result, count);
        }

        foreach (Copy copy in copies.Where(static copy => copy.Error is not null).DistinctBy(static copy => copy.Subscription.Id))
        {
            broker.Publishes.Rejected(copy.Subscription.Queue, copy.Error!.Cause);
        }
    }
}
