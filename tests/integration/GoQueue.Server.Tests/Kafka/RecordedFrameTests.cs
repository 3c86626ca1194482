using System.Buffers;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Kafka.Groups;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Records;
using GoQueue.Kafka.Shares;
using GoQueue.Kafka.Topics;
using GoQueue.Server.Tests.Fixtures;

namespace GoQueue.Server.Tests.Kafka;

/// <summary>
/// Requests as stock clients sent them (recorded-frames.txt: client, key, version, bytes), one of each client, kind and version.
/// </summary>
public sealed class RecordedFrameTests
{
    private static readonly (string Client, short Key, short Version, byte[] Bytes)[] Frames =
    [
        .. File.ReadLines(Path.Combine(Repository.Root, "tests/integration/GoQueue.Server.Tests/Kafka/recorded-frames.txt"))
            .Select(static line => line.Split(' '))
            .Select(static line => (line[0], short.Parse(line[1]), short.Parse(line[2]), Convert.FromHexString(line[3]))),
    ];

    [Fact]
    public void Each_is_read_to_its_last_byte_and_refused_without_it()
    {
        Assert.All(Frames, static frame =>
        {
            Frame read = Read(frame.Bytes);
            Assert.True(read.RejectionReason is null, read.RejectionReason);
            Assert.Equal((frame.Key, frame.Version, 0L), (read.Header.Key, read.Header.Version, read.Unread));
            Release(read);
            Assert.NotNull(Read(frame.Bytes[..^1]).RejectionReason);
        });
    }

    [Fact]
    public void They_say_what_the_clients_meant()
    {
        ProduceRequest produce = Find<ProduceRequest>("kcat", ApiKey.Produce);
        ProducedBatch batch = Assert.Single(produce.Batches);
        Assert.Equal(("orders", -1), (batch.Topic, produce.Acks));
        Assert.Null(RecordBatchValidator.Validate(batch.Records.Span, 1 << 20));
        batch.Records.Release();

        FetchRequest fetch = Find<FetchRequest>("rdkafka", ApiKey.Fetch, newest: true);
        Assert.Equal(1, fetch.Isolation);
        Assert.All(fetch.Topics, static topic => Assert.Equal((string.Empty, true), (topic.Name, topic.Id != Guid.Empty)));
        Assert.All(fetch.Topics.SelectMany(static topic => topic.Partitions), static one => Assert.Equal(0, one.Offset));

        JoinGroupRequest join = Find<JoinGroupRequest>("kafka-python-2.0.2", ApiKey.JoinGroup);
        Assert.Equal(("py-group", "range", 10_000), (join.Group, join.Offers[0].Name, join.SessionMillis));
        Assert.Equal(["py"], join.ReadSubscription()!.Value.Topics);

        ShareRequest share = Find<ShareFetchRequest>("rdkafka", ApiKey.ShareFetch).Normalized;
        Assert.Equal(("workers", 1, 500), (share.Group, share.Epoch, share.Fetch!.MaxMessages));
        Assert.All(share.Partitions.SelectMany(static one => one.Acknowledged), static one => Assert.True(one.IsValid));
        Assert.Equal(-1, Find<ShareAcknowledgeRequest>("rdkafka", ApiKey.ShareAcknowledge).Epoch);

        CreateTopicsRequest.Topic topic = Assert.Single(Find<CreateTopicsRequest>("judge", ApiKey.CreateTopics).Topics);
        Assert.Equal(("js", 4, 0), (topic.Name, topic.Partitions, topic.Placements.Length));
        Assert.Equal([("retention.ms", "3600000")], topic.Configs.Select(static config => (config.Name, config.Value)));
    }

    private static T Find<T>(string client, ApiKey key, bool newest = false)
        where T : KafkaRequest
    {
        IEnumerable<(string Client, short Key, short Version, byte[] Bytes)> fitting = Frames.Where(frame =>
            frame.Client == client && frame.Key == (short)key
        );
        return Assert.IsType<T>(Read((newest ? fitting.MaxBy(static frame => frame.Version) : fitting.First()).Bytes).Request);
    }

    private static Frame Read(byte[] bytes) => Frame.Read(new ReadOnlySequence<byte>(bytes));

    private static void Release(in Frame frame)
    {
        foreach (ProducedBatch batch in (frame.Request as ProduceRequest)?.Batches ?? [])
        {
            batch.Records.Release();
        }
    }
}
