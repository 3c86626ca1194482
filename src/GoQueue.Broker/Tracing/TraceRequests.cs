using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Tracing;

/// <summary>Looks up and searches message traces across all nodes.</summary>
internal sealed class TraceRequests(TraceNodes nodes, IMetadataLog metadata) : ITraceRequests
{
    /// <summary>Maximum search passes. Each goes further back in time when too few candidates matched.</summary>
    private const int MaxLooks = 8;

    /// <summary>Extra candidates per pass, beyond the requested limit.</summary>
    private const int MoreCandidates = 100;

    public async ValueTask<TraceAnswer> GetAsync(string traceId, Func<string, bool>? maySee, CancellationToken cancellationToken)
    {
        TraceSurvey survey = new(nodes, cancellationToken);
        survey.Expect(traceId);
        foreach (TraceLine step in await survey.AskAsync(new TraceQuestion { TraceId = traceId }))
        {
            foreach (TracedMessage message in step.Messages.Where(message => message.TraceId == traceId))
            {
                survey.Expect(PlaceOf(step, message.Offset));
            }
        }

        IReadOnlyList<MessageTrace> lives = await survey.FollowAsync();
        return new TraceAnswer([.. lives.Select(life => Shown(life, maySee)).OfType<MessageTrace>().OrderBy(static life => life.Started).ThenBy(static life => life.Place.Offset)], [.. survey.Silent.Order()]);
    }

    public async ValueTask<TraceAnswer> SearchAsync(TraceSearch search, CancellationToken cancellationToken)
    {
        List<MessageTrace> found = [];
        HashSet<NodeId> silent = [];
        HashSet<TracePlace> known = [];
        long until = search.To?.Value ?? 0;
        for (int looks = 0; looks < MaxLooks && found.Count < search.Limit; looks++)
        {
            TraceSurvey survey = new(nodes, cancellationToken);
            long oldest = await ExpectAsync(survey, search, until);
            found.AddRange((await survey.FollowAsync()).Select(life => Shown(life, search.MaySee)).OfType<MessageTrace>().Where(life => Fits(life, search) && known.Add(life.Place)));
            silent.UnionWith(survey.Silent);
            if (oldest == 0 || oldest == until)
            {
                break;
            }

            until = oldest;
        }

        return new TraceAnswer([.. found.OrderByDescending(static life => life.Events[^1].Time).Take(search.Limit)], [.. silent.Order()]);
    }

    public async ValueTask<IReadOnlyList<SkippingReset>> FindSkipsAsync(TopicPartition partition, Offset offset, CancellationToken cancellationToken)
    {
        IReadOnlyList<TraceLine> resets = await new TraceSurvey(nodes, cancellationToken).AskForResetsAsync(TraceLogId.Of(partition).IdOf(offset));
        MetadataImage image = metadata.Image;
        return
        [
            .. resets.DistinctBy(static reset => reset.GroupId)
                // exclude a re-created group with the same name
                .Where(last => last is { Step: TraceStep.Skipped, Group: { } name } && image.FindGroup(name) is { IsOk: true } group && group.Value.Id.ToString() == last.GroupId)
                .Select(static last => new SkippingReset(last.Group!, last.By, new UnixMillis(last.Time))),
        ];
    }

    public async ValueTask<IReadOnlyList<TraceFigures>> DescribeAsync(CancellationToken cancellationToken) =>
    [
        .. (await nodes.AskAsync(new TraceQuestion(), cancellationToken)).Select(static told => told.Answer?.Figures is not { } figures ? new TraceFigures(told.Node, IsKnown: false)
            : new TraceFigures(told.Node, IsKnown: true)
            {
                Bytes = figures.Bytes,
                MaxBytes = figures.MaxBytes,
                Recorded = figures.Recorded,
                Dropped = figures.Dropped,
                Oldest = figures.Oldest == 0 ? UnixMillis.None : new UnixMillis(figures.Oldest),
            }),
    ];

    /// <summary>Collects candidate messages. Returns the upper time bound for the next pass, or 0 if there are no more.</summary>
    private async ValueTask<long> ExpectAsync(TraceSurvey survey, TraceSearch search, long until)
    {
        if (search is { Topic: { } name, Partition: { } partition, Offset: { } place })
        {
            if (metadata.Image.TryGetTopic(name, out TopicImage? topic))
            {
                survey.Expect(TraceLogId.Of(new TopicPartition(topic.Id, partition)).IdOf(place));
            }

            return 0;
        }

        TraceQuestion question = new() { Topic = search.Topic, Key = search.Key, From = search.From?.Value ?? 0, Until = until, Steps = StepsBehind(search.Status) };
        int left = search.Limit + MoreCandidates;
        foreach (TraceLine step in await survey.AskAsync(question))
        {
            if (search.Partition is { } only && step.Partition != only.Value)
            {
                continue;
            }

            IEnumerable<long> offsets = search.Key is null
                ? Enumerable.Range(1, step.Count).Select(back => step.Offset + step.Count - back)
                : step.Messages.Where(message => message.Key == search.Key).Select(static message => message.Offset);
            foreach (long offset in offsets.Take(left))
            {
                survey.Expect(PlaceOf(step, offset));
                left--;
            }

            if (left <= 0)
            {
                return step.Time;
            }
        }

        return 0;
    }

    /// <summary>Returns the event kinds that lead to a status, or null if any can.</summary>
    private static TraceStep[]? StepsBehind(MessageStatus? status) => status switch
    {
        MessageStatus.Scheduled => [TraceStep.Scheduled, TraceStep.Moved],
        MessageStatus.InWork => [TraceStep.Leased, TraceStep.Extended],
        MessageStatus.Retrying => [TraceStep.Nacked, TraceStep.Rejected, TraceStep.TimedOut],
        MessageStatus.Acked => [TraceStep.Acked],
        MessageStatus.Cancelled => [TraceStep.Cancelled],
        MessageStatus.DeadLettered => [TraceStep.DeadLettered],
        MessageStatus.Discarded => [TraceStep.Discarded],
        _ => null,
    };

    private static bool Fits(MessageTrace life, TraceSearch search) =>
        (search.Status is null || life.Status == search.Status)
        && life.Duration >= search.MinDuration
        && (search.Key is null || life.Key == search.Key)
        && life.Events.Any(one => (search.From is not { } from || one.Time >= from) && (search.To is not { } to || one.Time < to)
            && (search.Topic is null || one.Place.Topic == search.Topic) && (search.Partition is null || one.Place.Partition == search.Partition));

    /// <summary>Removes events in topics that the caller may not see. Returns null if none remains.</summary>
    private static MessageTrace? Shown(MessageTrace life, Func<string, bool>? maySee)
    {
        if (maySee is null || life.Events.All(one => maySee(one.Place.Topic)))
        {
            return life;
        }

        TraceEvent[] events = [.. life.Events.Where(one => maySee(one.Place.Topic))];
        return events.Length == 0 ? null : life with { Events = events, Place = events[0].Place };
    }

    private static string PlaceOf(TraceLine step, long offset) => step.Log + offset.ToString("x16");
}
