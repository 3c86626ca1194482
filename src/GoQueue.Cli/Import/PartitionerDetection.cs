using System.Diagnostics;
using Confluent.Kafka;
using Confluent.Kafka.Admin;
using GoQueue.Core;
using TopicPartition = Confluent.Kafka.TopicPartition;

namespace GoQueue.Cli.Import;

/// <summary>Finds the partitioner of each Kafka topic from its newest keys, because the partition count may have changed earlier.</summary>
internal sealed class PartitionerDetection(KafkaSource source)
{
    public const string Default = "murmur2";
    public const string None = "none";

    /// <summary>The topic has no keys yet, or they fit both partitioners.</summary>
    public const string Undecided = "undecided";

    private const int MaxPartitions = 8;
    private const int OffsetsPerPartition = 50;
    private const int TopicsPerRead = 50;

    /// <summary>An application may send a few keys to partitions of its choice.</summary>
    private const double MinShare = 0.9;

    private static readonly TimeSpan MaxSilence = TimeSpan.FromSeconds(10);

    private readonly Dictionary<string, string?> found = [];

    /// <summary>Sets <see cref="SourceTopic.Partitioner"/>. Reads each topic once.</summary>
    public async Task<IReadOnlyList<SourceTopic>> AddToAsync(IReadOnlyList<SourceTopic> topics)
    {
        foreach (
            SourceTopic[] some in topics.Where(topic => topic.PartitionCount > 1 && !found.ContainsKey(topic.Name)).Chunk(TopicsPerRead)
        )
        {
            ILookup<string, Sample> samples = (await SampleAsync(some)).ToLookup(static one => one.Partition.Topic);
            Array.ForEach(some, topic => found[topic.Name] = Choose([.. samples[topic.Name]], topic.PartitionCount));
        }

        return [.. topics.Select(topic => topic with { Partitioner = found.GetValueOrDefault(topic.Name) })];
    }

    private static string Choose(Sample[] samples, int partitions)
    {
        int murmur2 = samples.Count(one => (one.Murmur2 & int.MaxValue) % partitions == one.Partition.Partition.Value);
        int crc32 = samples.Count(one => one.Crc32 % partitions == one.Partition.Partition.Value);
        return samples.Length == 0 ? Undecided
            : Math.Max(murmur2, crc32) < MinShare * samples.Length ? None
            : crc32 == murmur2 ? Undecided
            : crc32 > murmur2 ? "crc32"
            : Default;
    }

    private async Task<HashSet<Sample>> SampleAsync(SourceTopic[] topics)
    {
        Dictionary<TopicPartition, long> starts = await source.OffsetsAsync(topics, OffsetSpec.Earliest());
        Dictionary<TopicPartition, long> ends = await source.OffsetsAsync(topics, OffsetSpec.Latest());
        HashSet<TopicPartition> unread =
        [
            .. topics.SelectMany(topic => topic.Partitions.Where(one => starts[one] < ends[one]).Take(MaxPartitions)),
        ];
        HashSet<Sample> samples = [];
        if (unread.Count == 0)
        {
            return samples;
        }

        using SourceReader reader = source.Open(null);
        reader.Assign(unread.Select(one => new TopicPartitionOffset(one, Math.Max(starts[one], ends[one] - OffsetsPerPartition))));
        for (Stopwatch silence = Stopwatch.StartNew(); unread.Count > 0 && silence.Elapsed < MaxSilence; )
        {
            if (reader.Poll(MaxSilence) is not { } next || !unread.Contains(next.TopicPartition))
            {
                continue;
            }

            silence.Restart();
            if (next.Message?.Key is { Length: > 0 } key)
            {
                samples.Add(new Sample(next.TopicPartition, Murmur2.Hash(key), Crc32.Hash(key)));
            }

            if (next.IsPartitionEOF || next.Offset >= ends[next.TopicPartition] - 1)
            {
                unread.Remove(next.TopicPartition);
            }
        }

        return samples;
    }

    private sealed record Sample(TopicPartition Partition, int Murmur2, uint Crc32);
}
