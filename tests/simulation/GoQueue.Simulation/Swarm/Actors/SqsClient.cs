using System.Buffers;
using System.Text.Json;
using System.Text.Json.Nodes;
using GoQueue.Broker;
using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Tenants;
using GoQueue.Sqs.Serving;
using GoQueue.Sqs.Wire;

namespace GoQueue.Simulation.Swarm.Actors;

/// <summary>Calls the SQS listener of a node without HTTP and authentication.</summary>
internal sealed class SqsClient(BrokerApi api, TimeProvider time) : ISqsCaller
{
    public string User => "";

    public string Address { get; init; } = "sqs";

    public string Endpoint => "http://sim";

    public string? TraceHeader => null;

    public string? InvocationId { get; init; }

    public bool IsFirstAttempt => false;

    public bool HasEncryptedDisks => false;

    public bool IsSecure => false;

    public Creator Creator => Creator.None;

    public CancellationToken Gone => default;

    /// <summary>Shows the records of a receive, whose headers identify a redriven copy.</summary>
    public Action<PollResult>? Polled { get; init; }

    public static string ArnOf(string queue) => $"arn:aws:sqs:sim:000000000000:{queue}";

    public async ValueTask<Result<JsonNode>> CallAsync(string operation, string queue, object parameters)
    {
        using SqsRequest request = SqsRequest.Parse(operation, $"/{queue}", "", JsonSerializer.SerializeToUtf8Bytes(parameters));
        return await HandleAsync(request);
    }

    /// <param name="parameters">The parameters of the Query protocol, other than the action and the topic.</param>
    public async ValueTask<Result<JsonNode>> CallSnsAsync(string action, string topic, string parameters)
    {
        string query = $"Action={action}&Name={topic}&TopicArn=arn:aws:sns:sim:000000000000:{topic}&{parameters}";
        using SqsRequest request = SqsRequest.Parse(null, "/", query, default, acceptsJson: true);
        return await HandleAsync(request);
    }

    public async Task<Result<PollResult>> PollAsync(PollRequest request)
    {
        Result<PollResult> result = await api.Groups.PollAsync(request, default);
        if (result.IsOk)
        {
            Polled?.Invoke(result.Value);
        }

        return result;
    }

    public string? ProveSender(ReadOnlySpan<byte> body) => null;

    public bool IsSender(string user, ReadOnlySpan<byte> body, string proof) => false;

    public string ToInternal(string name) => name;

    public string ToExternal(string text) => text;

    public bool IsAllowed(AccessActions action, ResourceKind kind, string name) => true;

    public Error? Authorize(AccessActions action, ResourceKind kind, string name) => null;

    public Error? AuthorizeCopy(string source, string target) => null;

    public Error? AuthorizeLag(string group, string topic) => null;

    public ValueTask<Error?> AdmitPublishAsync(long bytes) => default;

    public IDisposable? TryReserve(long bytes) => Stream.Null;

    private async ValueTask<Result<JsonNode>> HandleAsync(SqsRequest request)
    {
        ArrayBufferWriter<byte> response = new();
        try
        {
            await new SqsListener("sim", "000000000000", time).HandleAsync(api, request, this, response, "");
            return JsonNode.Parse(response.WrittenSpan)!;
        }
        catch (SqsException failure)
        {
            return new Error(ErrorCode.OutcomeUnknown, failure.Message);
        }
    }
}
