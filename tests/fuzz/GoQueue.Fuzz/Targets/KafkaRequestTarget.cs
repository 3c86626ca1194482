using System.Buffers;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Records;

namespace GoQueue.Fuzz.Targets;

/// <summary>
/// Requests of Kafka clients, in every version that is spoken: read or refused, without a throw, and never with more items than bytes.
/// </summary>
internal sealed class KafkaRequestTarget : IFuzzTarget
{
    public string Name => "kafka-request";

    /// <summary>
    /// Of each request the oldest and the newest version, filled with zeros, ones and twos, which are lengths in both encodings.
    /// </summary>
    public IEnumerable<byte[]> Seeds { get; } =
    [
        .. Api.All.SelectMany(static api =>
            new[] { api.Oldest, api.Newest }.SelectMany(version => new byte[] { 0, 1, 2 }.Select(fill => Request(api, version, fill)))
        ),
    ];

    public void Run(ReadOnlySpan<byte> input)
    {
        Frame frame = Frame.Read(new ReadOnlySequence<byte>(input.ToArray()));
        GoQueue.Core.Invariant.Check(frame.Request is null != (frame.RejectionReason is null), "a request is read or refused");
        if (frame.Request is ProduceRequest produce)
        {
            foreach (ProducedBatch batch in produce.Batches)
            {
                batch.Records.Release();
            }
        }
    }

    private static byte[] Request(Api api, short version, byte fill)
    {
        byte[] request = new byte[96];
        request.AsSpan(10).Fill(fill);
        (request[1], request[3]) = ((byte)api.Key, (byte)version); // no client id: its length is 0
        return request;
    }
}
