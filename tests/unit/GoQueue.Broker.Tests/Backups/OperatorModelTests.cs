using GoQueue.Broker.Backups.Cuts;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Topics;
using GoQueue.Storage.Directories;
using GoQueue.Testing;
using static GoQueue.Broker.Tests.Backups.BackupSite;

namespace GoQueue.Broker.Tests.Backups;

/// <summary>
/// Runs random operator actions on two clusters that share one store. After each action, the cluster in service must have every retained
/// message, and a listed backup must restore to the state that it was taken in. Either may fail only if a verification reports damage.
/// </summary>
[Trait("Speed", "Scaled")]
public sealed class OperatorModelTests
{
    private const int Steps = 30;

    private static readonly BackupOptions Options = new() { Interval = TimeSpan.Zero, Retention = BackupRetention.Parse("1m:3m")! };

    private readonly BackupSite site = new();
    private readonly Dictionary<string, Dictionary<string, string[]>> backups = [];
    private readonly List<string> history = [];
    private Dictionary<string, string[]> topics = [];
    private Random random = new(0);
    private TestBroker active = null!;
    private TestBroker? fenced;
    private bool hasDamage;

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, Iterations.Of(4))];

    [Theory]
    [MemberData(nameof(Seeds))]
    [Trait("Speed", "Slow")]
    public async Task No_sequence_of_actions_destroys_the_last_copy(int seed)
    {
        random = new Random(seed);
        active = site.Open(options: Options);
        Func<Task>[] actions =
        [
            PublishAsync,
            PublishAsync,
            PublishAsync,
            CreateBackupAsync,
            CreateBackupAsync,
            WaitAsync,
            WaitAsync,
            PurgeAsync,
            DeleteTopicAsync,
            DeleteBackupAsync,
            DrillAsync,
            TakeOverAsync,
            RecoverAsync,
            MistypeUrlAsync,
            DamageAsync,
        ];
        try
        {
            await PublishAsync();
            await CreateBackupAsync();
            for (int step = 0; step < Steps; step++)
            {
                Func<Task> action = actions[random.Next(actions.Length)];
                history.Add(action.Method.Name);
                await action();
                await CheckAsync(everyBackup: step == Steps - 1);
            }
        }
        finally
        {
            await active.DisposeAsync();
            await (fenced?.DisposeAsync() ?? default);
        }
    }

    private static async Task<Dictionary<string, string[]>> ReadAsync(TestBroker broker)
    {
        Dictionary<string, string[]> found = [];
        foreach (string name in broker.Metadata.Image.Topics.Select(static topic => topic.Name))
        {
            found[name] = [.. await ReadRetainedAsync(broker, broker.PartitionsOf(name)[0])];
        }

        return found;
    }

    private async Task CheckAsync(bool everyBackup)
    {
        IReadOnlyList<string> damage = (await RunAsync(active, BackupJobKind.Verify, Tier)).Require().Damage;
        Assert.True(hasDamage || damage.Count == 0, $"{string.Join(", ", history)}: {string.Join("; ", damage)}");
        if (!damage.Any(static problem => problem.Contains("object data/", StringComparison.Ordinal)))
        {
            Assert.Equal(topics, await ReadAsync(active));
        }

        string[] listed = await ListAsync();
        foreach (string id in everyBackup ? listed : [listed[random.Next(listed.Length)]])
        {
            await using TestBroker drill = site.Open($"drill-{history.Count}-{id}", now: active.Time.GetUtcNow());
            Result<BackupReport> result = await RunAsync(drill, new BackupJobRequest(BackupJobKind.Restore, Tier) { Backup = id });
            Assert.True(result.IsOk || damage.Count > 0, $"{string.Join(", ", history)}: {result.Error}");
            Assert.Equal(result.IsOk ? backups[id] : [], await ReadAsync(drill));
        }
    }

    private async Task<string[]> ListAsync() =>
        [.. (await active.Api.BackupJobs.ListAsync(Tier, default)).Require().Backups.Select(static backup => backup.Id)];

    private string AnyTopic() => $"topic-{random.Next(3)}";

    private async Task PublishAsync()
    {
        string name = AnyTopic();
        TopicSettingsPatch settings = name == "topic-0" ? new() : new() { Tiered = true, LocalRetentionMillis = 0 };
        TopicPartition partition = topics.ContainsKey(name) ? active.PartitionsOf(name)[0] : await active.CreateAsync(name, settings);
        string value = $"{history.Count}".PadRight(random.Next(2) == 0 ? 10 : 140_000, '.');
        Offset offset = (await active.PublishAsync(partition, Batches.Of(value))).BaseOffset;
        topics[name] = [.. topics.GetValueOrDefault(name, []), $"{offset}={value}"];
    }

    private async Task CreateBackupAsync()
    {
        BackupJobRequest request = new(BackupJobKind.Create, string.Empty) { Pins = random.Next(5) == 0 };
        backups[(await RunAsync(active, request)).Require().Backup] = new(topics);
    }

    /// <summary>Lets both clusters upload, evict and delete.</summary>
    private Task WaitAsync() =>
        Task.WhenAll(
            PassAsync(active, TimeSpan.FromMinutes(3)),
            fenced is null ? Task.CompletedTask : PassAsync(fenced, TimeSpan.FromMinutes(3))
        );

    private async Task PurgeAsync()
    {
        if (AnyTopic() is var name && topics.ContainsKey(name))
        {
            TopicPartition partition = active.PartitionsOf(name)[0];
            (
                await active.Partitions.DeleteMessagesAsync(partition, (await active.OffsetsAsync(partition)).HighWatermark, default)
            ).Require();
            topics[name] = [];
        }
    }

    /// <summary>A fenced cluster deletes the topic too, which must not affect the store.</summary>
    private async Task DeleteTopicAsync()
    {
        string name = AnyTopic();
        TestBroker broker = fenced is not null && random.Next(2) == 0 ? fenced : active;
        if (broker.Metadata.Image.TryGetTopic(name, out TopicImage? topic))
        {
            (await broker.Metadata.ProposeAsync(new DeleteTopicCommand(topic.Id), default)).Require();
            topics.Remove(broker == active ? name : string.Empty);
        }
    }

    private async Task DeleteBackupAsync()
    {
        string[] listed = await ListAsync();
        string id = listed[random.Next(listed.Length)];
        Assert.False(fenced is not null && (await RunAsync(fenced, BackupJobKind.Delete, Tier, id)).IsOk);
        Assert.Equal(id != listed[0], (await RunAsync(active, BackupJobKind.Delete, Tier, id)).IsOk);
    }

    /// <summary>Rehearses with the configuration of the cluster in service.</summary>
    private async Task DrillAsync()
    {
        await using TestBroker drill = site.Open(options: Options, now: active.Time.GetUtcNow());
        Assert.False((await RunBesideAsync(active, drill, new BackupJobRequest(BackupJobKind.Restore, Tier))).IsOk);
    }

    private async Task TakeOverAsync()
    {
        string[] listed = await ListAsync();
        string id = listed[random.Next(listed.Length)];
        TestBroker successor = site.Open(options: Options, now: active.Time.GetUtcNow());
        if (!(await RunAsync(successor, BackupJobKind.Restore, Tier, id)).IsOk)
        {
            Assert.True(hasDamage);
            await successor.DisposeAsync();
            return;
        }

        await (fenced?.DisposeAsync() ?? default);
        (fenced, active, topics) = (active, successor, new(backups[id]));
    }

    private async Task RecoverAsync()
    {
        string[] before = await ListAsync();
        await Survivor.RecoverAsync(active, site);
        active = site.Open(disk: active.Disk, options: Options, now: active.Time.GetUtcNow());
        BackupJobRequest request = new(BackupJobKind.Create, string.Empty) { TakesOver = true };
        string first = (await RunAsync(active, request)).Require().Backup;
        backups[first] = new(topics);
        Assert.Equal(before.Prepend(first), await ListAsync());
    }

    private async Task MistypeUrlAsync()
    {
        await RestartAsync($"typo-{history.Count}");
        await PassAsync(active, TimeSpan.FromMinutes(3));
        await RestartAsync("tier");
    }

    private async Task RestartAsync(string prefix)
    {
        (VirtualDisk disk, DateTimeOffset now) = (active.Disk, active.Time.GetUtcNow());
        await active.DisposeAsync();
        active = site.Open(prefix, disk, Options, now);
    }

    /// <summary>Damages an object of a backup, so that a verification can find it.</summary>
    private async Task DamageAsync()
    {
        await CreateBackupAsync();
        string[] keys =
        [
            .. (await active.Api.BackupJobs.Downloads.ListAsync(Tier, string.Empty, default)).Require().Keys.Skip(1).SkipLast(1),
        ];
        if (keys.Length > 0)
        {
            string key = $"tier/{keys[random.Next(keys.Length)]}";
            await (random.Next(2) == 0 ? site.DeleteAsync(key, default) : site.PutAsync(key, [new byte[100]], default));
            hasDamage = true;
        }
    }
}
