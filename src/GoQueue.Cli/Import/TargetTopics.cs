using GoQueue.Cli.Failures;
using GoQueue.Client;
using GoQueue.Core;

namespace GoQueue.Cli.Import;

/// <summary>Creates and extends the topics that receive the copies.</summary>
internal sealed class TargetTopics(GoQueueClient client, CopyJournal journal, ImportOptions options, ImportNotes notes)
{
    /// <summary>Settings that need enough nodes or an object store. The copy is complete without them.</summary>
    private static readonly string[] Optional = ["minInSyncReplicas", "tiered"];

    /// <summary>The target topics as of their last preparation or change.</summary>
    public Dictionary<string, TopicDescription> Known { get; private set; } = [];

    public async Task<TopicPlan[]> PlanAsync(IEnumerable<SourceTopic> topics)
    {
        Known = (await client.Admin.ListTopicsAsync()).ToDictionary(static topic => topic.Name, StringComparer.Ordinal);
        return [.. topics.Select(Plan)];
    }

    /// <summary>Changes no topic if any topic has a problem. Returns whether the import of any topic starts from its beginning.</summary>
    public async Task<bool> PrepareAsync(IEnumerable<SourceTopic> topics)
    {
        TopicPlan[] plans = await PlanAsync(topics);
        if (plans.Select(static plan => plan.Problem).FirstOrDefault(static problem => problem is not null) is { } first)
        {
            throw first;
        }

        foreach (TopicPlan plan in plans)
        {
            await ApplyAsync(plan);
        }

        return plans.Any(static plan => plan.State is null);
    }

    public async Task AlterAsync(string topic, IReadOnlyCollection<KeyValuePair<string, string>> settings)
    {
        if (settings.Count > 0)
        {
            Known[topic] = await client.Admin.AlterTopicWithKafkaBoundsAsync(topic, KafkaTopicSettings.ToConfiguration(settings));
        }
    }

    private TopicPlan Plan(SourceTopic topic)
    {
        if (Known.TryGetValue(topic.Name, out TopicDescription? target))
        {
            return new TopicPlan(topic, target, journal.StateOf(target), options.KeepsTargetSettings);
        }

        TopicPlan plan = new(topic, null, null, options.KeepsTargetSettings);
        if (Known.Keys.FirstOrDefault(name => name.Equals(topic.Name, StringComparison.OrdinalIgnoreCase)) is { } similar)
        {
            plan.Problem ??= CommandFailure.Refused(
                $"topic {topic.Name} cannot be created, because its name differs from {similar} only in case",
                "exclude the topic with --topics"
            );
        }

        return plan;
    }

    private async Task ApplyAsync(TopicPlan plan)
    {
        (string name, int partitions, _) = plan.Source;
        if (plan.Target is null)
        {
            await CreateAsync(plan);
        }
        else if (plan.Target.Partitions.Count < partitions)
        {
            Known[name] = await client.Admin.AddPartitionsAsync(name, partitions);
            notes.Add(name, $"now has {partitions} partitions, as in Kafka");
        }

        // A relaxed limit stays relaxed, and gets its new value when the import ends.
        Dictionary<string, string> relaxed = plan.State?.Relaxed ?? [];
        await AlterAsync(name, [.. plan.Raised.Where(one => !relaxed.ContainsKey(one.Key))]);
        if (plan.State?.TargetId is null || plan.Raised.Count > 0)
        {
            TopicState state = new(
                plan.Source.Id,
                Known[name].Id,
                relaxed.ToDictionary(static one => one.Key, one => plan.Raised.GetValueOrDefault(one.Key, one.Value))
            );
            await journal.RecordAsync(name, state, startsOver: plan.State is null);
        }

        (plan.Target is null ? Plan(plan.Source) : plan).Notes.ForEach(note => notes.Add(name, note));
    }

    private async Task CreateAsync(TopicPlan plan)
    {
        string name = plan.Source.Name;
        TopicConfiguration required = KafkaTopicSettings.ToConfiguration(plan.Settings.Where(static one => !Optional.Contains(one.Key)));
        Known[name] = await client.Admin.CreateTopicWithKafkaBoundsAsync(name, plan.Source.PartitionCount, required);
        Dictionary<string, string> created = KafkaTopicSettings.ToSettings(Known[name].Configuration);
        foreach (
            KeyValuePair<string, string> setting in plan.Settings.Where(one => Optional.Contains(one.Key) && created[one.Key] != one.Value)
        )
        {
            try
            {
                await AlterAsync(name, [setting]);
                if (setting is { Key: "minInSyncReplicas", Value: "1" })
                {
                    notes.Add(
                        name,
                        "minInSyncReplicas is 1, as in Kafka; raise it so that acknowledged messages survive the loss of a node"
                    );
                }
            }
            catch (GoQueueException rejected) when (rejected.Code is ErrorCode.InvalidConfiguration or ErrorCode.PermissionDenied)
            {
                notes.Add(name, $"{setting.Key} is not copied: {rejected.Detail}");
            }
        }
    }
}
