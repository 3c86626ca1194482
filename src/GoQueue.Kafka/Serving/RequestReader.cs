using System.Buffers;
using System.IO.Pipelines;
using GoQueue.Kafka.Protocol;

namespace GoQueue.Kafka.Serving;

/// <summary>Takes requests from a connection, within the bounds on their size and on how long they may take to come.</summary>
internal sealed class RequestReader : IDisposable
{
    private const int SizeBytes = 4;

    /// <summary>Before a login: it is bounded what strangers can fill the memory with.</summary>
    private const int MaxStrangerBytes = 64 << 10;

    private static readonly string[] HttpVerbs = ["GET ", "POST", "PUT ", "HEAD", "PRI ", "OPTI", "DELE", "PATC"];

    private readonly PipeReader input;
    private readonly IKafkaClient client;
    private readonly KafkaLimits limits;
    private readonly ITimer patience;
    private volatile bool isOver;
    private bool hasBegun;

    public RequestReader(PipeReader input, IKafkaClient client, KafkaLimits limits, TimeProvider time)
    {
        this.input = input;
        this.client = client;
        this.limits = limits;
        patience = time.CreateTimer(static reader => ((RequestReader)reader!).Stop(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Why there are no more, when the client is to blame.</summary>
    public string? Refusal { get; private set; }

    /// <summary>No further request is taken. Any thread.</summary>
    public void Stop()
    {
        isOver = true;
        input.CancelPendingRead();
    }

    /// <summary>The next request is a token without a header: that is how clients log in after the oldest handshake.</summary>
    public bool IsTokenNext { get; set; }

    /// <summary>Null when there is none any more.</summary>
    public async ValueTask<Frame?> NextAsync()
    {
        patience.Change(hasBegun ? limits.IdleTimeout : limits.RequestTimeout, Timeout.InfiniteTimeSpan);
        int needed = SizeBytes;
        while (!isOver)
        {
            ReadResult read = await input.ReadAtLeastAsync(needed);
            if (read.Buffer.Length < needed)
            {
                if (read.IsCompleted)
                {
                    Refusal = read.Buffer.IsEmpty ? null : $"the connection closed in the middle of a request, after {read.Buffer.Length} bytes";
                    return null;
                }

                input.AdvanceTo(read.Buffer.Start);
                continue;
            }

            int size = SizeOf(read.Buffer);
            if (size < 0)
            {
                return null;
            }

            if (read.Buffer.Length < SizeBytes + size)
            {
                client.AcknowledgeReceived(); // else the rest may come 40 ms later, which is how long two systems can wait for each other
                needed = SizeBytes + size;
                patience.Change(limits.RequestTimeout, Timeout.InfiniteTimeSpan);
                input.AdvanceTo(read.Buffer.Start); // not as examined: the next read would wait for so many bytes beyond those
                continue;
            }

            hasBegun = true;
            patience.Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan); // it waits for us now
            ReadOnlySequence<byte> bytes = read.Buffer.Slice(SizeBytes, size);
            Frame frame = IsTokenNext ? new Frame(default, Api.Find((short)ApiKey.SaslAuthenticate), SaslAuthenticateRequest.ReadBare(bytes), null) : Frame.Read(bytes);
            IsTokenNext = false;
            input.AdvanceTo(read.Buffer.GetPosition(SizeBytes + size));
            return frame;
        }

        return null;
    }

    public void Dispose() => patience.Dispose();

    /// <summary>Of the request that begins here; -1 for what is none.</summary>
    private int SizeOf(ReadOnlySequence<byte> bytes)
    {
        BodyReader head = new(bytes, 0, isFlexible: false);
        int size = head.Int32();
        int most = client.MustLogIn ? MaxStrangerBytes : limits.MaxRequestBytes;
        if (size >= 0 && size <= most)
        {
            return size;
        }

        string first = string.Create(SizeBytes, size, static (text, size) =>
        {
            for (int i = 0; i < text.Length; i++)
            {
                text[i] = (char)((size >> (8 * (text.Length - 1 - i))) & 0xFF);
            }
        });
        Refusal = size >> 16 == 0x1603 ? "the client uses TLS, but this port does not: configure a certificate on the node (tls.certificate), or set the client's security.protocol to PLAINTEXT or SASL_PLAINTEXT"
            : HttpVerbs.Contains(first) ? "the client sent HTTP to the Kafka port; use http-port for REST and grpc-port for gRPC"
            : $"the client declared a request of {size} bytes; the limit is "
                + $"{most}{(client.MustLogIn ? " before authentication" : string.Empty)}";
        return -1;
    }
}
