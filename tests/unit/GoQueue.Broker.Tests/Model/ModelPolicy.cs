using GoQueue.Core.Records;
using GoQueue.Metadata.Groups;

namespace GoQueue.Broker.Tests.Model;

/// <summary>A group's filter and limits, with the model's own version of the filter.</summary>
internal sealed record ModelPolicy(GroupSettings Settings, Func<ModelMessage, bool> Matches)
{
    public static readonly ModelPolicy None = new(GroupSettings.Empty, static _ => true);

    private static readonly (string? Text, Func<ModelMessage, bool> Matches)[] Filters =
    [
        (null, static _ => true),
        ("!(key in ['key-1', 'key-2', null])", static message => message.Key is not ("key-1" or "key-2" or null)),
        ("priority != 'low' && !headers.number.endsWith('3')", static message =>
            message.Lane != PriorityLane.Low && message.Number % 10 != 3
        ),
        ("key.startsWith('customer') || int(headers.number) > 15", static message => message.Key is ['c', ..] || message.Number > 15),
    ];

    public static ModelPolicy Draw(Random random, string topic)
    {
        (string? filter, Func<ModelMessage, bool> matches) = Filters[random.Next(Filters.Length)];
        GroupSettings settings = new()
        {
            Topics = [topic],
            Filter = filter,
            Rate = random.Next(3) == 0 ? new DeliveryRate(30, 1000) { Burst = random.Next(2) * 5 } : null,
            Concurrency = random.Next(2) == 0 ? random.Next(1, 4) : null,
            KeyRate = random.Next(3) == 0 ? new DeliveryRate(5, 1000) : null,
            KeyConcurrency = random.Next(2) == 0 ? 1 : null,
        };
        return new ModelPolicy(settings, matches);
    }

    /// <summary>Checks the messages of one poll, during which no other message was in flight.</summary>
    /// <param name="redriven">The numbers of the messages that were redriven to this group alone, which pass every filter.</param>
    /// <param name="movesKeysFreely">Whether added partitions also move keys between the old ones, which limit them separately.</param>
    public void Check(IReadOnlyList<(ModelMessage Message, int Partition)> leased, IReadOnlySet<int> redriven, bool movesKeysFreely)
    {
        Assert.All(leased, one =>
            Assert.True(Matches(one.Message) || redriven.Contains(one.Message.Number), $"{one.Message} does not match {Settings.Filter}")
        );
        Assert.InRange(leased.Count, 0, Settings.Concurrency ?? int.MaxValue);

        // A delayed message stays in the partition in which it was scheduled.
        Assert.All(
            leased
                .Where(static one => one.Message.Key is not null)
                .CountBy(one => (one.Message.Key, movesKeysFreely || one.Message.ScheduleKey is not null ? one.Partition : 0)),
            key => Assert.InRange(key.Value, 0, Settings.KeyConcurrency ?? int.MaxValue)
        );
    }
}
