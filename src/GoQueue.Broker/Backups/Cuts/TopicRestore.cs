using System.Text;
using GoQueue.Broker.Tiering;
using GoQueue.Core;
using GoQueue.Core.Tiering;
using GoQueue.Metadata;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Backups;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;
using GoQueue.Metadata.Transactions;

namespace GoQueue.Broker.Backups.Cuts;

/// <summary>
/// Restores one topic of a backup into a cluster that is in use. The topic gets a new id and its own copy of all messages, and appears
/// atomically with the state of its groups. The backup is only read. Throws <see cref="BackupException"/>.
/// </summary>
internal sealed class TopicRestore(
    BackupServices services,
    BackupStore source,
    BackupJobRequest request,
    BackupProgress progress,
    CancellationToken cancellationToken
)
{
    private readonly List<string> warnings = [];
    private IntactCopy[] intact = [];

    private MetadataImage Image => services.Metadata.Image;

    private string Name => request.TargetName;

    public async Task<BackupReport> RunAsync()
    {
        await services.ReadMetadataAsync(cancellationToken);
        services.RequireMode(ClusterMode.Active);
        BackupSteps.ThrowIfFailed(Image.ValidateTopicName(Name) ?? TopicName.CheckReserved(request.NewName));
        (StoredCut cut, TopicImage topic) = await FindAsync();
        BackupSteps.ThrowIfFailed(cut.Manifest.Image.Level > Image.Level ? services.UpgradeRequired() : null);
        PartitionCopy[] copies = Array.FindAll(cut.Manifest.Partitions, copy => copy.Partition.Topic == topic.Id);
        SavedTopic saved = new(topic, Name, cut.Manifest.Image.NextProducerId) { Sources = cut.Manifest.Image.DeadLetterSources };

        // A topic that may be partial must not count as the result of a full restore.
        TopicId id = saved.IdIn(Image, request.AllowsPartial ? $"{cut.Name.Key} partial" : cut.Name.Key);
        BackupReport report = BackupReport.Of(cut) with
        {
            Topics = 1,
            Groups = 0,
            Partitions = copies.Length,
            PartitionsDone = request.Kind == BackupJobKind.DryRun ? 0 : copies.Length,
            LocalBytes = copies.SelectMany(static copy => copy.Parts).Sum(static part => (long)part.Size),
            Warnings = warnings,
        };
        if (Image.TryGetTopic(id, out _))
        {
            warnings.Add($"topic {Name} has already been restored from backup {cut.Name.Id}; nothing was changed");
            return request.AllowsPartial ? report with { Damage = (await CheckAsync(cut, topic)).Damage } : report;
        }

        CheckTarget(topic, saved.Sources);
        RestorePlan plan = services.Restores.Place(saved, id, Image).OrThrow();
        warnings.AddRange(plan.Warnings);
        RestoreCheck check = await CheckAsync(cut, topic);
        intact = check.Intact;
        warnings.AddRange(check.Warnings);
        (GroupImage[] groups, bool hasSchedules) = await TopicContents.ReadAsync(
            cut,
            topic,
            Array.ConvertAll(intact, static one => one.Copy),
            cancellationToken
        );
        groups = Array.ConvertAll(groups, group => group with { Name = RenamedTopics.GroupOf(group, topic.Name, Name).OrThrow() });
        WarnAbout(groups, cut, topic);
        if (hasSchedules && Name != topic.Name)
        {
            warnings.Add("recurring schedules are not restored under a new name");
        }

        if (request.Kind == BackupJobKind.DryRun)
        {
            await CheckSpaceAsync(cut, plan);
        }
        else
        {
            try
            {
                await BackupSteps.RetryAsync(() => RestoreAsync(cut, saved, plan, groups), services.Time, cancellationToken);
            }
            catch (BackupException)
            {
                if (await services.ConfirmControllerAsync(cancellationToken))
                {
                    await services.Restores.CancelAsync(plan.Id, cancellationToken); // frees the disks of a cluster that is in use
                }

                throw;
            }
        }

        return report with
        {
            Groups = groups.Length,
            Damage = check.Damage,
        };
    }

    private Task<RestoreCheck> CheckAsync(StoredCut cut, TopicImage topic) =>
        RestoreCheck.RunAsync(services, cut, request, other => other == topic.Id, defers: false, cancellationToken);

    /// <summary>Without an id or a time, chooses the newest backup that has the topic, which may have been deleted since.</summary>
    private async Task<(StoredCut Cut, TopicImage Topic)> FindAsync()
    {
        CutName[] cuts = await StoredCut.SelectAsync(source, request, cancellationToken);
        foreach (CutName name in request.At is null ? Enumerable.Reverse(cuts) : [cuts[^1]])
        {
            StoredCut cut = await StoredCut.OpenForRestoreAsync(source, name, cancellationToken);
            if (cut.Manifest.Image.TryGetTopic(request.Topic, out TopicImage? topic))
            {
                return cut.Manifest.EmptyTopics.Any(empty => empty.Id == topic.Id)
                    ? throw new BackupException(
                        ErrorCode.PreconditionFailed,
                        $"backup {name.Id} has no messages of topic {topic.Name}, because backup.topics omitted them or they were erased"
                    )
                    : (cut, topic);
            }
        }

        string searched = request.At is null && cuts.Length > 1 ? $"the backups in {source.Url} have" : $"backup {cuts[^1].Id} has";
        throw new BackupException(ErrorCode.InvalidArgument, $"{searched} no topic {request.Topic}");
    }

    private void CheckTarget(TopicImage topic, DeadLetterSources sources)
    {
        if (Image.Topics.Any(other => string.Equals(other.Name, Name, StringComparison.OrdinalIgnoreCase)))
        {
            throw new BackupException(ErrorCode.TopicAlreadyExists, $"topic {Name} already exists; choose another name with --as");
        }

        if (topic.Settings.Tiered && services.Environment.ObjectStore is null)
        {
            throw new BackupException(ErrorCode.PreconditionFailed, $"topic {topic.Name} is tiered; set tiering.url on every node");
        }

        BackupSteps.ThrowIfFailed(
            RestoredAccess.CheckName(Image, sources, topic.Name, Name)
                ?? RestoreRequests.CheckTenant(Image, Name)
                ?? PatternReaders.Check(Image, topic.Name, Name)
        );
    }

    private void WarnAbout(GroupImage[] groups, StoredCut cut, TopicImage topic)
    {
        IEnumerable<AccessRule> savedAcls = RestoredAccess.DenialsOf(cut.Manifest.Image, topic.Name);
        warnings.AddRange(
            RestoredAccess
                .MissingDenials(Image, savedAcls, cut.Manifest.Image.DeadLetterSources, topic.Name, Name)
                .Select(static rule => $"ACL added: {rule}")
        );
        warnings.AddRange(BackupReport.Shorten([.. PatternReaders.Warnings(Image, groups, topic.Name, Name)]));
        foreach (GroupImage group in groups)
        {
            if (Image.TryGetGroup(group.Name, out GroupImage? current) && current.Settings?.Topics.Count > 0 && !current.Declares(Name))
            {
                warnings.Add($"group {group.Name} has its state in {Name}, but is declared with other topics; add {Name} to its topics");
            }
        }
    }

    /// <summary>The retained ranges become local segments, which the replicas evict only after the restore.</summary>
    private async Task CheckSpaceAsync(StoredCut cut, RestorePlan plan)
    {
        RangeCache footers = services.OpenFooters(source, cancellationToken);
        (NodeList, long)[] sizes = new (NodeList, long)[intact.Length];
        await BackupSteps.ForEachAsync(Enumerable.Range(0, intact.Length), services.Concurrency, async i =>
        {
            PartitionCopy copy = intact[i].Copy;
            long bytes = RestoreSpace.BytesOf(copy);
            Offset start = intact[i].Gaps is [var gap, ..] && gap.First <= copy.Head.LogStart ? gap.End : copy.Head.LogStart;
            if (copy.LastRange is { } last && start < last.End && start < copy.Head.First)
            {
                TierManifest ranges = await RangesOfAsync(cut, intact[i]);
                TieredRange first = await RangeCopier.FindAsync(footers, copy.Partition, ranges, start, services.Time, cancellationToken);
                bytes += last.TotalBytes - first.TotalBytes + first.DataBytes;
            }

            sizes[i] = (plan.Partitions[copy.Partition.Partition.Value].InSync, bytes);
        });
        await RestoreSpace.CheckAsync(services, sizes, cancellationToken);
    }

    private async Task<TierManifest> RangesOfAsync(StoredCut cut, IntactCopy one) =>
        one.Gaps.Length == 0 ? one.Copy.Ranges : await cut.ReadRangesAsync(one.Copy, cancellationToken);

    private async Task<bool> RestoreAsync(StoredCut cut, SavedTopic saved, RestorePlan plan, GroupImage[] groups)
    {
        if ((await services.ReadMetadataAsync(cancellationToken)).TryGetTopic(plan.Id, out _))
        {
            return false; // an earlier attempt has committed the topic
        }

        await services.ImportAsync(groups.Where(group => !Image.TryGetGroup(group.Name, out _)).Select(EntryOf), cancellationToken);
        (GroupImage Saved, GroupImage Current)[] pairs = Array.ConvertAll(groups, group => (group, Image.FindGroup(group.Name).OrThrow()));
        await BuildReplicasAsync(
            cut,
            saved.Topic,
            plan,
            pairs.ToDictionary(static pair => pair.Saved.Id.ToString(), static pair => pair.Current.Id, StringComparer.Ordinal)
        );
        await services.ImportAsync(
            from pair in pairs
            from some in cut.Manifest.Image.Offsets.Of(pair.Saved.Id).Where(offset => offset.Partition.Topic == saved.Topic.Id).Chunk(200)
            select BackupEntries.Of(
                pair.Current,
                some.Select(offset => offset with { Partition = offset.Partition with { Topic = plan.Id } })
            ),
            cancellationToken
        );
        BackupSteps.ThrowIfFailed(
            await services.Restores.CommitAsync(
                plan.Id,
                saved,
                plan.Partitions,
                RestoredAccess.DenialsOf(cut.Manifest.Image, saved.Topic.Name),
                cancellationToken
            )
        );
        return true;
    }

    /// <summary>Re-creates a group that no longer exists. A new id fences its former members.</summary>
    private MetadataImage EntryOf(GroupImage group) =>
        BackupEntries.Of(
            group with
            {
                Id = new GroupId(services.Environment.NewId()),
                Settings = group.Settings is { Topics.Count: > 0 } settings ? settings with { Topics = [Name] } : group.Settings,
                LastUsed = UnixMillis.From(services.Time),
            }
        );

    private Task BuildReplicasAsync(StoredCut cut, TopicImage topic, RestorePlan plan, Dictionary<string, GroupId> groups)
    {
        ILookup<TopicPartition, TransactionId> commits = CutMetadata.UnfinishedCommits(cut.Manifest.Image);
        RangeCache footers = services.OpenFooters(source, cancellationToken);
        progress.Start(intact.Length, 0);

        // A node builds one replica of each stripe at a time.
        return BackupSteps.ForEachAsync(
            intact.GroupBy(one => RestoreStaging.StripeOf(one.Copy.Partition with { Topic = plan.Id })),
            services.Concurrency,
            async stripe =>
            {
                foreach (IntactCopy one in stripe)
                {
                    await services.CheckControllerAsync(cancellationToken);
                    PartitionCopy copy = one.Copy;
                    TierManifest ranges = await RangesOfAsync(cut, one);

                    // An upload with other gaps cannot be resumed.
                    uint checksum =
                        cut.Name.Checksum ^ Crc32C.Compute(Encoding.UTF8.GetBytes(string.Concat(one.DescribeLosses(cut.Manifest))));
                    NodeList nodes = plan.Partitions[copy.Partition.Partition.Value].InSync;
                    LeaderEpoch epoch = new(Math.Max(0, copy.Epoch.Value));
                    ImportOptions options = new(plan.SegmentBytes, KeepsSchedules: Name == topic.Name, groups)
                    {
                        Cut = new CutImport(checksum, copy.Mark, epoch, ExpiresProducers: false, [.. commits[copy.Partition]])
                        {
                            IsDetached = true,
                        },
                    };
                    PartitionDownload download = new(
                        copy,
                        part => cut.ReadAsync(part, cancellationToken),
                        call =>
                            services.Restores.Nodes.CallAsync(
                                nodes,
                                call with
                                {
                                    Partition = call.Partition with { Topic = plan.Id },
                                },
                                cancellationToken
                            )
                    )
                    {
                        Gaps = one.Gaps,
                        DownloadRange = async offset =>
                        {
                            TieredRange range = await RangeCopier.FindAsync(
                                footers,
                                copy.Partition,
                                ranges,
                                offset,
                                services.Time,
                                cancellationToken
                            );
                            return (range, await source.ReadAsync(copy.Partition, range, cancellationToken));
                        },
                    };
                    await download.RunAsync(options);
                    progress.Advance();
                }
            }
        );
    }
}
