using GoQueue.Broker.PartitionLoops;
using GoQueue.Core;
using GoQueue.Core.Tiering;
using GoQueue.Metadata;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Tiering;

/// <summary>
/// Finds the expired ranges of the partitions that this node leads, and deletes expired objects, orphans and the objects of removed topics.
/// It deletes only what neither the cluster nor a listed backup needs, so the objects of unknown topics remain. All its
/// progress is derived from listings.
/// </summary>
internal sealed class RangeCollector(
    TieredStorage storage,
    BrokerOptions options,
    BrokerEnvironment environment,
    PartitionTable partitions,
    IMetadataLog metadata
)
{
    /// <summary>Sorts after every partition number.</summary>
    private const char Last = 'z';

    private (long Version, TimeSpan Time)? topicsCollected;

    private TimeSpan Now => environment.Time.GetElapsedTime(0);

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        using PeriodicTimer timer = new(options.MaintenanceInterval, environment.Time);
        bool hasFailed = false;
        while (await timer.WaitForNextTickAsync(cancellationToken))
        {
            Error? failure = null;
            foreach (PartitionLoop loop in partitions.InOrder())
            {
                if (loop.Tier.Manifest.Last is not null && storage.LeadershipOf(loop) is { } leadership)
                {
                    failure = await FindExpiredAsync(loop, leadership) ?? failure;
                    failure = await CollectAsync(loop, leadership, cancellationToken) ?? failure;
                }
            }

            failure = await CollectTopicsAsync(cancellationToken) ?? failure;
            if (failure is { } error && !hasFailed)
            {
                TieringLog.CollectionFailed(environment.Logger, error.Detail);
            }

            hasFailed = failure is not null;
        }
    }

    /// <summary>Looks up the ranges that retention needs and the manifest does not keep in memory.</summary>
    private async Task<Error?> FindExpiredAsync(PartitionLoop loop, TierLeadership leadership)
    {
        (TierManifest manifest, Offset start, TopicSettings topic) = (loop.Tier.Manifest, loop.LogStart, loop.Topic);
        if (leadership.Oldest is null || leadership.Oldest.End <= start)
        {
            Result<RangeSearch> oldest = await RangeSearch.RunAsync(storage.Cache, loop.Partition, manifest, start);
            if (!oldest.IsOk)
            {
                return oldest.Error;
            }

            leadership.Oldest = oldest.Value.Match;
        }

        UnixMillis now = loop.Options.Pause.TimeFor(environment.ExpiryTime, topic.RetentionMillis);
        TieredRetention retention = new(loop.Tier, manifest, topic.RetentionMillis, topic.RetentionBytes, now);
        if (leadership.Oldest is not { } first || !retention.HasExpired(first))
        {
            return null;
        }

        Result<RangeSearch> kept = await RangeSearch.RunAsync(storage.Cache, loop.Partition, manifest, start, range =>
            !retention.HasExpired(range)
        );
        leadership.Expired = kept.IsOk ? kept.Value.Before : first;
        return kept.IsOk ? null : kept.Error;
    }

    /// <summary>Acts on the offsets of the previous round, which gives readers and late PUTs at least the deletion delay.</summary>
    private async Task<Error?> CollectAsync(PartitionLoop loop, TierLeadership leadership, CancellationToken cancellationToken)
    {
        if (
            Now - leadership.LastCollection?.Time < options.Tiering.DeleteDelay
            || await TieredStorage.CommittedManifestAsync(loop, leadership.Epoch) is not { IsOk: true, Value.Manifest: var manifest }
        )
        {
            return null;
        }

        (TimeSpan, Offset, Offset) current = (Now, loop.LogStart, manifest.End);
        if (leadership.LastCollection is var (time, start, end))
        {
            Result<TierOwnership> ownership = await storage.Ownership(cancellationToken);
            if (
                ownership is not { IsOk: true, Value: { MayDelete: true, Generation: var generation } }
                || ownership.Value.BackupAge > Now - time
                || !await loop.ProveLeadershipAsync(leadership.Epoch)
            )
            {
                return ownership.IsOk ? null : ownership.Error;
            }

            if (!(await ownership.Value.ReadNeedsAsync(cancellationToken)).TryGet(out BackupNeeds? needs, out Error unknown))
            {
                leadership.LastCollection = current;
                return unknown;
            }

            Round round = new(loop.Partition, manifest, generation, leadership.Epoch, start, needs);
            Error? error = await DeleteUnusedAsync(round, new OffsetRange(Offset.Zero, start), cancellationToken)
                ?? await DeleteUnusedAsync(round, new OffsetRange(Offset.Max(start, leadership.CollectedUpTo), end), cancellationToken);
            if (error is not null)
            {
                leadership.LastCollection = current; // retention must go on even if one object stays unreadable
                return error;
            }

            leadership.CollectedUpTo = end;
        }

        leadership.LastCollection = current;
        return null;
    }

    /// <summary>Examines the objects whose first offset is in the range.</summary>
    private async Task<Error?> DeleteUnusedAsync(Round round, OffsetRange offsets, CancellationToken cancellationToken)
    {
        string prefix = RangeName.PrefixOf(round.Partition);
        string after = FormattableString.Invariant($"{prefix}{offsets.First.Value:D20}");
        while (offsets.First < offsets.End)
        {
            Result<IReadOnlyList<string>> page = await storage.Ranges.ListAsync(prefix, after, RangeStore.PageSize, cancellationToken);
            if (page is not { IsOk: true, Value: [.., _] keys })
            {
                return page.IsOk ? null : page.Error;
            }

            List<string> unused = [];
            foreach (string key in keys)
            {
                Result<bool> isUnused =
                    RangeName.FromKey(key) is { } name && name.First < offsets.End ? await IsUnusedAsync(round, name) : false;
                if (!isUnused.IsOk)
                {
                    return await storage.Ranges.DeleteAsync(unused, cancellationToken) ?? isUnused.Error;
                }

                if (isUnused.Value)
                {
                    unused.Add(key);
                }
            }

            after = keys[^1];
            Error? error = await storage.Ranges.DeleteAsync(unused, cancellationToken);
            if (error is not null || RangeName.FromKey(after)?.First >= offsets.End)
            {
                return error;
            }
        }

        return null;
    }

    /// <summary>
    /// An object is an orphan if the committed manifest has another range for its offsets, because future ranges start after the tiered
    /// end. The objects of later leaders are never judged, and those of earlier generations only when they expire.
    /// </summary>
    private async ValueTask<Result<bool>> IsUnusedAsync(Round round, RangeName name)
    {
        if (!RangeDeletionPolicy.MayDeleteRange(round.Partition, name, round.Generation, round.Needs))
        {
            return false;
        }

        bool isOwn = name.Generation == round.Generation && name.Epoch <= round.Epoch;
        if (name.End <= round.Start || !isOwn)
        {
            return name.End <= round.Start && (isOwn || name.Generation < round.Generation);
        }

        Offset offset = Offset.Max(name.First, round.Start);
        Result<RangeSearch> search = await RangeSearch.RunAsync(storage.Cache, round.Partition, round.Manifest, offset);
        return search.IsOk ? search.Value.Match is { } range && range.First <= offset && range.Name != name : search.Error;
    }

    /// <summary>Runs on the controller, after a topic deletion and once per deletion delay. Lists one key of each live topic.</summary>
    private async Task<Error?> CollectTopicsAsync(CancellationToken cancellationToken)
    {
        MetadataImage image = metadata.Image;
        bool isDue =
            topicsCollected is not { } last
            || Now - last.Time >= options.Tiering.DeleteDelay
            || image.TopicsDeletedSince(last.Version).Any();
        if (!isDue || environment.Quorum is { Status.IsLeader: false } || !image.TopicsDeletedSince(0).Any())
        {
            return null;
        }

        Result<TierOwnership> ownership = await storage.Ownership(cancellationToken);
        for (string after = RangeName.Root; ownership is { IsOk: true, Value.MayDelete: true }; )
        {
            Result<IReadOnlyList<string>> page = await storage.Ranges.ListAsync(RangeName.Root, after, 1, cancellationToken);
            if (page is not { IsOk: true, Value: [string key, ..] })
            {
                topicsCollected = page.IsOk ? (Math.Min(image.Version, ownership.Value.BackupVersion), Now) : topicsCollected;
                return page.IsOk ? null : page.Error;
            }

            bool isTopic = TopicId.TryParse(key.Split('/')[1], out TopicId topic);
            bool isUnused =
                isTopic
                && image.IsRemoved(topic)
                && !image.TopicsDeletedSince(Math.Min(image.Version, ownership.Value.BackupVersion)).Contains(topic);
            if (isUnused && await DeleteTopicAsync(topic, ownership.Value, cancellationToken) is { } error)
            {
                return error;
            }

            string next = RangeName.PrefixOf(topic) + Last;
            after = isTopic && string.CompareOrdinal(next, key) > 0 ? next : key;
        }

        return ownership.IsOk ? null : ownership.Error;
    }

    private async Task<Error?> DeleteTopicAsync(TopicId topic, TierOwnership ownership, CancellationToken cancellationToken)
    {
        if (!(await ownership.ReadNeedsAsync(cancellationToken)).TryGet(out BackupNeeds? needs, out Error unknown))
        {
            return unknown;
        }

        if (needs.Includes(topic))
        {
            return null;
        }

        string prefix = RangeName.PrefixOf(topic);
        for (string after = prefix; ; )
        {
            if (
                !(await storage.Ranges.ListAsync(prefix, after, RangeStore.PageSize, cancellationToken)).TryGet(
                    out IReadOnlyList<string>? keys,
                    out Error error
                )
            )
            {
                return error;
            }

            if (keys.Count == 0)
            {
                TieringLog.TopicCollected(environment.Logger, topic);
                return null;
            }

            // No backup needs any partition of the topic.
            IEnumerable<string> unused = keys.Where(key =>
                RangeName.FromKey(key) is { } name
                && RangeDeletionPolicy.MayDeleteRange(new TopicPartition(topic, default), name, ownership.Generation, needs)
            );
            if (await storage.Ranges.DeleteAsync(unused, cancellationToken) is { } failed)
            {
                return failed;
            }

            after = keys[^1];
        }
    }

    private sealed record Round(
        TopicPartition Partition,
        TierManifest Manifest,
        int Generation,
        LeaderEpoch Epoch,
        Offset Start,
        BackupNeeds Needs
    );
}
