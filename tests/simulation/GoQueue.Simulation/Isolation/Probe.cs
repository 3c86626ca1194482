using System.Runtime.CompilerServices;
using System.Text;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Topics;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Topics;
using GoQueue.Simulation.Clients;
using GoQueue.Simulation.Hosts;
using GoQueue.Simulation.World;

namespace GoQueue.Simulation.Isolation;

/// <summary>Sends the requests of one case to one node, once each, and checks their results (A2, A3).</summary>
/// <param name="bound">The time after which a request counts as waiting.</param>
/// <param name="asked">Receives the source text of each request.</param>
internal sealed class Probe(
    ClientNetwork network,
    SimulatedProcess client,
    int host,
    Func<TopicImage, PartitionIndex, bool> isServable,
    TimeSpan bound,
    Action<string> asked
)
{
    public const string TopicPrefix = "probe-";

    /// <summary>How long a late request may continue, so that the failure shows its duration and its result.</summary>
    private static readonly TimeSpan ExtraTimeout = TimeSpan.FromSeconds(10);

    public UnixMillis Now => UnixMillis.From(client.Time);

    public UnixMillis Tomorrow => new(Now.Value + 86_400_000);

    public static TopicPartition[] All(TopicImage topic) => [.. topic.Partitions.Select(one => new TopicPartition(topic.Id, one.Index))];

    public TopicPartition[] Servable(TopicImage topic) => Array.FindAll(All(topic), one => isServable(topic, one.Partition));

    public bool IsWhole(TopicImage topic) => Servable(topic).Length == topic.Partitions.Count;

    public Task PauseAsync(int millis) => Task.Delay(TimeSpan.FromMilliseconds(millis), client.Time);

    /// <summary>The request may fail, but must not wait.</summary>
    public async Task<T> CallAsync<T>(Func<NodeApi, ValueTask<T>> request, [CallerArgumentExpression(nameof(request))] string text = "")
    {
        asked(text);
        long started = client.Loop.Now;
        ClientAnswer<T> answer = await network.CallAsync(
            client,
            host,
            node => request(new NodeApi((ClusterBroker)node)),
            bound + ExtraTimeout
        );
        TimeSpan took = new(client.Loop.Now - started);
        SimulationFailure.Unless(took < bound, "A3", $"n{host} took {(long)took.TotalMilliseconds} ms for {Shorten(text)}: {answer.Value}");
        return answer.Value!;
    }

    /// <summary>The request must succeed.</summary>
    public async Task<T> MustAsync<T>(
        Func<NodeApi, ValueTask<Result<T>>> request,
        [CallerArgumentExpression(nameof(request))] string text = ""
    )
    {
        Result<T> result = await CallAsync(request, text);
        Succeeded(result.Error, text);
        return result.Value;
    }

    public async Task MustAsync(Func<NodeApi, ValueTask<Error>> request, [CallerArgumentExpression(nameof(request))] string text = "") =>
        Succeeded(await CallAsync(request, text), text);

    public async Task MustAsync(Func<NodeApi, ValueTask<Error?>> request, [CallerArgumentExpression(nameof(request))] string text = "") =>
        Succeeded(await CallAsync(request, text) ?? default, text);

    /// <summary>The request needs every partition of the topic. It must succeed if all are servable, and never waits.</summary>
    public async Task<Result<T>> NeedsAllAsync<T>(
        TopicImage topic,
        Func<NodeApi, ValueTask<Result<T>>> request,
        [CallerArgumentExpression(nameof(request))] string text = ""
    )
    {
        bool isWhole = IsWhole(topic);
        Result<T> result = await CallAsync(request, text);
        Succeeded(isWhole ? result.Error : default, text);
        return result;
    }

    public void Succeeded(Error error, string what) =>
        SimulationFailure.Unless(error.Code == ErrorCode.None, "A2", $"n{host} failed {Shorten(what)}: {error}");

    /// <summary>Checks a result that covers a topic: it has the servable partitions, and names each one that it lacks.</summary>
    public void Covers(TopicImage topic, IEnumerable<PartitionIndex> served, IEnumerable<PartitionIndex> named, string what)
    {
        foreach (TopicPartition one in All(topic))
        {
            bool isServed = served.Contains(one.Partition);
            bool isNamed = named.Contains(one.Partition);
            SimulationFailure.Unless(
                isServable(topic, one.Partition) ? isServed && !isNamed : isServed || isNamed,
                "A3",
                $"{what} of n{host} {(isNamed ? "names the servable" : "silently lacks")} partition {one.Partition} of {topic.Name}"
            );
        }
    }

    public void Covers(TopicImage topic, IEnumerable<PartitionIndex> served, IEnumerable<TopicPartition> named, string what) =>
        Covers(topic, served, named.Where(one => one.Topic == topic.Id).Select(static one => one.Partition), what);

    /// <summary>Like <c>Covers</c>, for a sum to which each partition adds one.</summary>
    public void Counts(TopicImage topic, long sum, IReadOnlyList<TopicPartition> named, string what)
    {
        Covers(topic, All(topic).Except(named).Select(static one => one.Partition), named, what);
        SimulationFailure.Unless(sum == topic.Partitions.Count - named.Count, "A3", $"{what} is {sum}, and lacks {named.Count} partitions");
    }

    public Task<TopicImage> CreateAsync(string name, int partitions, TopicSettingsPatch? settings = null) =>
        MustAsync(api => api.Topics.CreateAsync(new CreateTopic(name, partitions, settings ?? new()), default));

    public async Task<Offset> PublishAsync(TopicPartition partition, string id = "", ProducerIdentity? transaction = null)
    {
        byte[] batch = Batch(id, transaction);
        PublishReceipt receipt = await CallAsync(api => api.Routes.PublishAsync(new(partition, SharedBuffer.CopyOf(batch), Acks.All)));
        Succeeded(receipt.Error, $"a publish to partition {partition.Partition}");
        return receipt.BaseOffset;
    }

    /// <summary>Returns a batch with one message that has no key.</summary>
    public byte[] Batch(string id = "", ProducerIdentity? transaction = null, params RecordHeader[] headers)
    {
        using RecordBatchBuilder builder = new();
        builder.Reset(isTransactional: transaction is not null);
        builder.TryAppend(Now, [], keyIsNull: true, "probe"u8, valueIsNull: false, headers, int.MaxValue, Encoding.UTF8.GetBytes(id));
        using SharedBuffer batch = transaction is { } open ? builder.Build(open.Id, open.Epoch, 0) : builder.Build();
        return batch.Span.ToArray();
    }

    private static string Shorten(string source) => string.Join(' ', source.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries));
}
