using GoQueue.Core;
using GoQueue.Core.Tiering;
using GoQueue.Storage.Tiering;

namespace GoQueue.Broker.Tiering;

/// <summary>The result of a search in the skip list of ranges.</summary>
/// <param name="Match">The first matching range; null if none matches.</param>
/// <param name="Before">The newest range that the search saw before the match.</param>
internal readonly record struct RangeSearch(TieredRange? Match, TieredRange? Before)
{
    private const int MaxFailures = 3;

    /// <summary>
    /// Finds the first range that ends after an offset and satisfies a condition. If a footer is unreadable, the search continues with the
    /// footers of later ranges, so that a lost object does not hide its predecessors.
    /// </summary>
    /// <param name="condition">If it holds for a range, it must hold for all later ranges.</param>
    public static async ValueTask<Result<RangeSearch>> RunAsync(
        RangeCache cache,
        TopicPartition partition,
        TierManifest manifest,
        Offset from,
        Func<TieredRange, bool>? condition = null
    )
    {
        SortedList<long, TieredRange> matches = [];
        HashSet<long> visited = [];
        TieredRange? before = null;
        Error error = default;
        for (int failures = 0; failures < MaxFailures; )
        {
            foreach (TieredRange range in manifest.Ranges)
            {
                if (range.End > from && condition?.Invoke(range) != false)
                {
                    matches.TryAdd(range.Number, range);
                }
                else if (before is null || range.Number > before.Number)
                {
                    before = range;
                }
            }

            TieredRange? first = matches.Count == 0 ? null : matches.Values[0];
            if (first is null || first.First <= from || first.Number <= (before?.Number ?? 0) + 1)
            {
                return new RangeSearch(first, before);
            }

            if (matches.Values.FirstOrDefault(range => visited.Add(range.Number)) is not { } next)
            {
                break;
            }

            Result<RangeFooter> footer = await cache.FooterAsync(partition, next);
            manifest = footer.IsOk ? footer.Value.Previous : TierManifest.Empty;
            error = failures == 0 ? footer.Error : error;
            failures += footer.IsOk ? 0 : 1;
        }

        return error;
    }
}
