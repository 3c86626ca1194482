using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.Kafka.Groups;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Serving;
using GoQueue.Metadata;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Tenants;
using GoQueue.Metadata.Topics;

namespace GoQueue.Kafka.Shares;

/// <summary>
/// Maps share groups to the broker's queue groups: accept acknowledges a message, release returns it, and reject dead-letters it.
/// </summary>
internal sealed class ShareApi(IKafkaBroker broker, IKafkaClient client, ShareSessions sessions)
{
    private readonly SortedDictionary<(Guid Topic, int Partition), Outcome> outcomes = []; // grouped by topic
    private TimeSpan lease = TimeSpan.FromSeconds(30);

    public async ValueTask HandleAsync(ShareRequest request, ResponseWriter to, ClientNames names, CancellationToken cancellationToken)
    {
        KafkaError error = names.Group(request.Group, AccessActions.Consume, out string group);
        (error, ShareSession? session) =
            error == KafkaError.None ? await sessions.EnterAsync(request, group, client.MemberOwner) : (error, null);
        string? reason = null;
        PollResult? polled = null;
        try
        {
            if (error == KafkaError.None && session is not null)
            {
                List<string> topics = Find(session, request, names);
                GroupSettings? settings = GroupConfigApi.SettingsOf(broker, group);
                lease = settings?.VisibilityMillis is { } millis ? TimeSpan.FromMilliseconds(millis) : lease;
                await SettleAsync(session, request, GroupConfig.AllowsRenewal(settings), names, cancellationToken);
                to.Throttled = request.IsAcknowledgement
                    ? TimeSpan.Zero
                    : await client.CountAsync(QuotaResource.ReadRate, 0, cancellationToken);
                if (request is { Fetch: { } fetch, Epoch: not -1 } && session.Partitions.Length > 0 && to.Throttled == TimeSpan.Zero)
                {
                    (polled, error, reason) = await PollAsync(session, fetch, topics, cancellationToken);
                    to.Throttled = await client.CountAsync(
                        QuotaResource.ReadRate,
                        polled?.Partitions.Sum(static one => one.Slices.Sum(static slice => (long)slice.Length)) ?? 0,
                        cancellationToken
                    );
                    error =
                        error == KafkaError.None && polled is not null
                            ? await AuthorizeAgainAsync(session, request.Group, polled, names)
                            : error;
                }
            }

            if (request.Epoch == -1 && session is not null)
            {
                await sessions.EndAsync(session);
            }

            Write(to, !request.IsAcknowledgement, error, names.ToExternalText(reason));
        }
        finally
        {
            polled?.Dispose();
        }
    }

    /// <summary>Adds the requested partitions to the session and checks their current leaders.</summary>
    /// <returns>The topics of the session.</returns>
    private List<string> Find(ShareSession session, ShareRequest request, ClientNames names)
    {
        foreach ((Guid topic, int partition) in request.Forgotten)
        {
            session.Forget(new TopicPartition(new TopicId(topic), new PartitionIndex(partition)));
        }

        foreach (SharedPartition asked in request.Partitions)
        {
            outcomes[(asked.Topic, asked.Partition)] = new Outcome();
            if (!request.IsAcknowledgement)
            {
                session.Add(new TopicPartition(new TopicId(asked.Topic), new PartitionIndex(asked.Partition)));
            }
        }

        List<string> topics = [];
        foreach (IGrouping<TopicId, TopicPartition> partitions in session.Partitions.GroupBy(static partition => partition.Topic).ToArray())
        {
            KafkaError error = names.Find(partitions.Key.Value, AccessActions.Consume, out TopicImage? topic);
            if (topic is not null && error == KafkaError.None)
            {
                topics.Add(topic.Name);
                lease = TimeSpan.FromMilliseconds(Math.Min(lease.TotalMilliseconds, topic.Settings.VisibilityMillis));
            }

            foreach (TopicPartition partition in partitions)
            {
                KafkaError whose =
                    error != KafkaError.None ? error
                    : !broker.Image.TryGetPartition(partition, out PartitionImage? image) ? KafkaError.UnknownTopicOrPartition
                    : image.Leader != broker.Self ? KafkaError.NotLeaderOrFollower
                    : KafkaError.None;

                // A response without a fetch must list only the requested partitions; others crash librdkafka.
                if (whose != KafkaError.None && request is { IsAcknowledgement: false, Epoch: not -1 })
                {
                    session.Forget(partition); // the client moves to the new leader
                    Of(partition).Error = whose;
                }
            }
        }

        return topics;
    }

    private async ValueTask SettleAsync(
        ShareSession session,
        ShareRequest request,
        bool allowsRenewal,
        ClientNames names,
        CancellationToken cancellationToken
    )
    {
        List<(TopicPartition, IReadOnlyList<Acknowledgement>)> all = [];
        foreach (SharedPartition one in request.Partitions.Where(static one => one.Acknowledged.Count > 0))
        {
            // The session still holds messages that were leased before the right to the topic was withdrawn.
            TopicPartition partition = new(new TopicId(one.Topic), new PartitionIndex(one.Partition));
            Of(partition).Settled =
                !allowsRenewal && one.Acknowledged.Any(static acknowledgement => acknowledgement.Renews)
                    ? KafkaError.InvalidRecordState
                    : names.Find(one.Topic, AccessActions.Consume, out _);
            if (Of(partition).Settled == KafkaError.None)
            {
                all.Add((partition, one.Acknowledged));
            }
        }

        foreach ((TopicPartition partition, KafkaError error) in await session.SettleAsync(all, lease, cancellationToken))
        {
            Of(partition).Settled = error;
        }
    }

    /// <summary>A partition that cannot commit its start offset must not keep the others from delivering.</summary>
    private TopicPartition[] WithoutUnwritable(TopicPartition[] partitions)
    {
        MetadataImage image = broker.Image;
        TopicPartition[] writable =
        [
            .. partitions.Where(one => image.TryGetTopic(one.Topic, out TopicImage? topic) && image.CanCommit(topic, one.Partition)),
        ];
        return writable.Length > 0 ? writable : partitions;
    }

    private async ValueTask<(PollResult? Found, KafkaError Error, string? Why)> PollAsync(
        ShareSession session,
        ShareFetch fetch,
        List<string> topics,
        CancellationToken cancellationToken
    )
    {
        (string group, string member, _) = session.Key;
        TopicPartition[] partitions = session.HasNewPartitions ? WithoutUnwritable(session.Partitions) : session.Partitions;
        int maxBytes = Math.Min(fetch.MaxBytes, client.MaxFetchBytes);
        PollRequest request = new(group, topics, Math.Min(fetch.MaxMessages, MaxMessages), maxBytes, fetch.MaxWait, null)
        {
            Partitions = partitions,
            Consumer = member,
        };
        using CancellationTokenSource ended = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, broker.Stopping);
        try
        {
            Error error = session.HasNewPartitions
                ? await broker.GroupAdmin.InitializeOffsetsAsync(group, partitions, GroupConfig.LookBack, ended.Token)
                : default;
            session.HasNewPartitions = error.Code != ErrorCode.None || partitions.Length < session.Partitions.Length;
            if (
                error.Code != ErrorCode.None
                || !(await broker.Groups.PollAsync(request, ended.Token)).TryGet(out PollResult? found, out error)
            )
            {
                // The client retries, and the next fetch reports a deleted topic for its partitions only.
                return ErrorCodes.IsRetriable(error.Code) || error.Code is ErrorCode.UnknownTopic or ErrorCode.UnknownPartition
                    ? default
                    : (null, error.Code.ToKafka(), error.WithoutPaths().Detail);
            }

            foreach (PolledPartition polled in found.Partitions)
            {
                if (session.TryHold(polled))
                {
                    Of(polled.Partition).Found = polled;
                }
                else
                {
                    await session.ReleaseAsync(polled);
                }
            }

            return (found, KafkaError.None, null);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return default; // the node is shutting down
        }
    }

    /// <summary>Releases the leased messages if the session has ended, or an ACL has changed, while the fetch waited.</summary>
    private async ValueTask<KafkaError> AuthorizeAgainAsync(ShareSession session, string group, PollResult polled, ClientNames names)
    {
        KafkaError groupError = names.Group(group, AccessActions.Consume, out _);
        bool hasSessionEnded = client.HasSessionEnded;
        foreach (PolledPartition found in polled.Partitions)
        {
            TopicPartition partition = found.Partition;
            KafkaError error = groupError != KafkaError.None ? groupError : names.Find(partition.Topic.Value, AccessActions.Consume, out _);
            if (hasSessionEnded || error != KafkaError.None)
            {
                Outcome outcome = Of(partition);
                (outcome.Found, outcome.Error) = (null, error);
                await session.ReleaseAsync(found);
            }
        }

        return groupError;
    }

    /// <summary>The maximum number of messages per poll.</summary>
    private const int MaxMessages = 10_000;

    private void Write(ResponseWriter to, bool isFetch, KafkaError error, string? reason)
    {
        IEnumerable<IGrouping<Guid, KeyValuePair<(Guid Topic, int Partition), Outcome>>> topics = outcomes.GroupBy(static one =>
            one.Key.Topic
        );
        int leaseMillis = (int)lease.TotalMilliseconds;
        if (isFetch)
        {
            new ShareFetchResponse
            {
                ThrottleMillis = to.ThrottleMillis,
                Error = error,
                Why = reason,
                LeaseMillis = leaseMillis,
                Topics =
                [
                    .. topics.Select(static topic => new ShareFetchResponse.Topic
                    {
                        Id = topic.Key,
                        Partitions = [.. topic.Select(static one => Show(one.Key.Partition, one.Value))],
                    }),
                ],
            }.Write(to);
            return;
        }

        new ShareAcknowledgeResponse
        {
            ThrottleMillis = to.ThrottleMillis,
            Error = error,
            Why = reason,
            LeaseMillis = leaseMillis,
            Topics =
            [
                .. topics.Select(static topic => new ShareAcknowledgeResponse.Topic
                {
                    Id = topic.Key,
                    Partitions =
                    [
                        .. topic.Select(static one => new ShareAcknowledgeResponse.Partition
                        {
                            Index = one.Key.Partition,
                            Error = one.Value.Settled,
                        }),
                    ],
                }),
            ],
        }.Write(to);
    }

    private static ShareFetchResponse.Partition Show(int partition, Outcome outcome) =>
        new()
        {
            Index = partition,
            Error = outcome.Error,
            SettleError = outcome.Settled,
            Records =
            [
                .. outcome.Found?.Slices.Select(static slice => new BufferSlice(slice.Buffer.Retain(), slice.Start, slice.Length)) ?? [],
            ],
            Leased =
            [
                .. outcome.Found?.Leases.Select(static range => new ShareFetchResponse.Batch
                {
                    First = range.First.Value,
                    Last = range.First.Value + range.Count - 1,
                    Attempt = (short)Math.Min(range.Attempt, short.MaxValue),
                })
                    ?? [],
            ],
        };

    private Outcome Of(TopicPartition partition)
    {
        if (!outcomes.TryGetValue((partition.Topic.Value, partition.Partition.Value), out Outcome? outcome))
        {
            outcomes.Add((partition.Topic.Value, partition.Partition.Value), outcome = new Outcome());
        }

        return outcome;
    }

    private sealed class Outcome
    {
        /// <summary>The fetch error of the partition.</summary>
        public KafkaError Error { get; set; }

        /// <summary>The acknowledgement error of the partition.</summary>
        public KafkaError Settled { get; set; }

        public PolledPartition? Found { get; set; }
    }
}
