using GoQueue.Server.Configuration;
using GoQueue.Server.Observability;
using GoQueue.Server.Protocols.Rest;
using GoQueue.Sqs.Sns.Relaying;

namespace GoQueue.Server.Api.Sqs;

/// <summary>Gives the relays of SNS topics the node's secrets, memory and log.</summary>
internal sealed class RelayHost(ServerOptions options, TimeProvider time, BodyMemory memory, ILoggerFactory logging) : IRelayHost
{
    private readonly SenderProofs senders = new(options.SqsSecrets);
    private readonly ILogger log = logging.CreateLogger("GoQueue.Server.Sqs");

    public TimeProvider Time => time;

    public string? ProveSender(string user, ReadOnlySpan<byte> body) => senders.Create(user, body);

    public IDisposable? TryReserve(string tenant, long bytes) => memory.TryHold(tenant, bytes, reserved: 0);

    public void Report(string topic, Exception failure) => Log.RelayFailed(log, topic, failure);
}
