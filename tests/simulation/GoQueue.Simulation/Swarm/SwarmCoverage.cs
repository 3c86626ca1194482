using System.Text;
using GoQueue.Simulation.Swarm.Ledgers;

namespace GoQueue.Simulation.Swarm;

/// <summary>Counts the runs in which each pair of features took effect, and the excused messages.</summary>
internal sealed class SwarmCoverage
{
    /// <summary>A batch of this size must hit every pair <see cref="MinHits"/> times.</summary>
    public const int FullBatch = 2700;

    private const int MinHits = 5;

    private readonly Dictionary<(Feature, Feature), int> hits = [];
    private readonly List<Excuse> excuses = [];
    private int runs;
    private double excusedShares; // the sum over the runs, so that a large run counts like a small one

    public int Messages { get; private set; }

    /// <summary>The messages that at least one group has missed.</summary>
    public int Excused => excuses.Count;

    public bool IsSufficient => runs < FullBatch || (!RarePairs.Any() && excusedShares <= runs / 5.0);

    private IEnumerable<(Feature First, Feature Second)> RarePairs =>
        FeatureSets.Pairs.Where(pair => hits.GetValueOrDefault(pair) < MinHits);

    /// <summary>A pair counts if both features took effect on one message, or one while the other's message was unsettled.</summary>
    public static SwarmCoverage Of(Ledger ledger, List<Account> accounts)
    {
        SwarmCoverage coverage = new() { runs = 1 };
        Account[][] messages =
        [
            .. accounts.Where(static one => one.IsOwed).GroupBy(static one => one.Message, static (_, same) => same.ToArray()),
        ];
        (Feature Feature, double Time)[] all = [.. messages.SelectMany(groups => EffectsOn(ledger, groups))];
        foreach (Account[] groups in messages)
        {
            coverage.Messages++;
            coverage.excuses.AddRange(groups.Select(static one => one.Excuse).OfType<Excuse>().Take(1));
            double start = groups[0].Message.Publish.Start;
            double end = groups.Max(one =>
                one.Entries.Where(static entry => entry.Ends).Select(static entry => entry.Call.Start).DefaultIfEmpty(start).Min()
            );
            HashSet<Feature> own =
            [
                .. EffectsOn(ledger, groups).Concat(ledger.Effects.Where(IsConcurrent)).Select(static one => one.Feature).Where(ledger.Has),
            ];
            foreach (Feature other in all.Where(IsConcurrent).Select(static one => one.Feature).Union(own).Where(ledger.Has))
            {
                foreach (Feature feature in own)
                {
                    coverage.hits[feature < other ? (feature, other) : (other, feature)] = 1;
                }
            }

            bool IsConcurrent((Feature, double Time) effect) => start <= effect.Time && effect.Time <= end;
        }

        coverage.excusedShares = (double)coverage.Excused / Math.Max(1, coverage.Messages);
        return coverage;
    }

    public void Add(SwarmCoverage other)
    {
        runs += other.runs;
        excusedShares += other.excusedShares;
        Messages += other.Messages;
        excuses.AddRange(other.excuses);
        foreach (((Feature, Feature) pair, int count) in other.hits)
        {
            hits[pair] = hits.GetValueOrDefault(pair) + count;
        }
    }

    /// <summary>Prints the matrix, whose columns have the order of its rows.</summary>
    public override string ToString()
    {
        StringBuilder text = new();
        foreach (Feature row in FeatureSets.Paired)
        {
            IEnumerable<string> cells = FeatureSets
                .Paired.Take((int)row)
                .Select(column => FeatureSets.Pairs.Contains((column, row)) ? $"{hits.GetValueOrDefault((column, row)), 4}" : "   -");
            text.AppendLine($"      {string.Concat(cells)} {row}");
        }

        (Feature First, Feature Second) rarest = FeatureSets.Pairs.MinBy(hits.GetValueOrDefault);
        text.AppendLine(
            $"      {FeatureSets.Pairs.Count(hits.ContainsKey)} of {FeatureSets.Pairs.Length} pairs took effect; "
                + $"the rarest is {rarest} with {hits.GetValueOrDefault(rarest)} runs"
        );
        text.Append($"      {Excused} of {Messages} messages excused, {100 * excusedShares / runs:0} % of an average run");
        return text + string.Concat(excuses.Order().CountBy(static one => one).Select(static one => $", {one.Value} {one.Key}"));
    }

    /// <summary>Adds the effects that only the end of the run shows. Those without a known time count only on their own message.</summary>
    private static IEnumerable<(Feature Feature, double Time)> EffectsOn(Ledger ledger, Account[] groups)
    {
        Message message = groups[0].Message;
        bool isRemoved = !message.IsCut && !groups[0].Has(Step.Purged) && !ledger.Log.Contains(message);
        bool isDeleted = isRemoved && message.DeletedAt < Call.Never;
        double firstDelivery = groups[0].Of(Step.Delivered).Select(static one => one.Call.End).FirstOrDefault(Call.Never);
        bool hasWaitedForKey =
            firstDelivery < Call.Never
            && ledger
                .ByKey[message.Key]
                .Any(one =>
                    one.Precedes(message)
                    && one.Entries.Exists(entry =>
                        entry is { Group: Ledger.Main, Step: Step.Processed } && entry.Call.Start > message.LocatedAt
                    )
                );
        (bool HasEffect, Feature Feature, double Time)[] derived =
        [
            (groups[0].Excuse == Excuse.Filtered, Feature.Filter, message.LocatedAt),
            (
                groups.Any(static one => one.Excuse == Excuse.Expired) || message.Entries.Exists(static one => one.Text == "expired"),
                Feature.Ttl,
                message.Earliest + (message.Ttl ?? 0)
            ),
            (isDeleted, Feature.Retention, message.DeletedAt),
            (isDeleted, Feature.WorkQueue, message.DeletedAt),
            (hasWaitedForKey, Feature.KeyOrder, firstDelivery),
            .. message
                .Entries.Where(static one => one.IsCertain)
                .Select(static one =>
                    (
                        one.Step is Step.Purged or Step.Skipped or Step.Replayed,
                        one.Step == Step.Purged ? Feature.Purge : Feature.Reset,
                        one.Call.Start
                    )
                ),
        ];
        return message.Effects.Concat(derived.Where(static one => one.HasEffect).Select(static one => (one.Feature, one.Time)));
    }
}
