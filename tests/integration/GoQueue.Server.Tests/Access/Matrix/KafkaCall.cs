using System.Buffers;
using System.IO.Pipelines;
using System.Text;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Serving;
using GoQueue.Server.Tests.Kafka;
using KafkaApi = GoQueue.Kafka.Protocol.Api;

namespace GoQueue.Server.Tests.Access.Matrix;

/// <summary>A Kafka request. Without a key it is sent without a SASL login.</summary>
internal sealed record KafkaCall(KafkaApi Api, short Version, Action<ResponseWriter> Write, Func<byte[], short, object> Read) : Request
{
    /// <summary>Is sent first on the same connection; its response is ignored unless another node is the leader.</summary>
    public KafkaCall? After { get; init; }

    /// <param name="version">Null: the newest.</param>
    public static KafkaCall Of<TRequest, TResponse>(TRequest request, short? version = null)
        where TRequest : IMessage<TRequest>
        where TResponse : IMessage<TResponse>
    {
        KafkaApi api = KafkaApi.All.Single(static api => $"{api.Key}Request" == typeof(TRequest).Name);
        return new KafkaCall(api, version ?? api.Newest, request.Write, (bytes, known) =>
        {
            BodyReader from = new(new ReadOnlySequence<byte>(bytes), known, api.IsFlexible(known));
            if (api.Key != ApiKey.ApiVersions)
            {
                from.End(); // the tagged fields of the header
            }

            return TResponse.Read(ref from);
        });
    }

    public static KafkaCall Handshake() => Of<SaslHandshakeRequest, SaslHandshakeResponse>(new() { Mechanism = "PLAIN" });

    public static KafkaCall Authenticate(string? key) =>
        Of<SaslAuthenticateRequest, SaslAuthenticateResponse>(new() { Token = Encoding.UTF8.GetBytes($"\0user\0{key}") }) with
        {
            After = Handshake(),
        };

    public static async Task<KafkaWire> ConnectAsync(SecureNode node, string? key)
    {
        KafkaWire wire = await KafkaWire.ConnectAsync(node.Node.Host.Addresses.Kafka!);
        Assert.Null(key is null ? null : (await Authenticate(key).SendAsync(wire)).Error);
        return wire;
    }

    public override async Task<Reply> SendAsync(SecureNode node, string? key)
    {
        bool isLogin = Api.Key is ApiKey.SaslHandshake or ApiKey.SaslAuthenticate;
        using KafkaWire wire = await ConnectAsync(node, isLogin ? null : key);
        return await (Api.Key == ApiKey.SaslAuthenticate ? Authenticate(key) : this).SendAsync(wire);
    }

    public async Task<Reply> SendAsync(KafkaWire wire)
    {
        byte[]? response;
        try
        {
            if (After is not null && await After.SendAsync(wire) is { Error: nameof(KafkaError.NotLeaderOrFollower) } redirect)
            {
                return redirect;
            }

            byte[] body = await EncodeAsync();
            response = await wire.AskAsync((short)Api.Key, Version, to => to.Write(body));
        }
        catch (IOException)
        {
            response = null;
        }

        // As in Kafka, the broker closes a connection that is not authenticated.
        return response is null
            ? new Reply(Reply.Unauthenticated, string.Empty)
            : new Reply(NameOf(ErrorIn(Read(response, Version))), Encoding.Latin1.GetString(response));
    }

    private async Task<byte[]> EncodeAsync()
    {
        Pipe pipe = new(new PipeOptions(pauseWriterThreshold: 0));
        // writes the header's tagged fields, as a request has them too
        using ResponseWriter body = new(0, Version, Api.IsFlexible(Version));
        Write(body);
        await using ITimer unused = TimeProvider.System.CreateTimer(
            static _ => { },
            null,
            Timeout.InfiniteTimeSpan,
            Timeout.InfiniteTimeSpan
        );
        await body.SendAsync(pipe.Writer, unused, Timeout.InfiniteTimeSpan, CancellationToken.None);
        return (await pipe.Reader.ReadAsync()).Buffer.Slice(8).ToArray(); // without the length and the correlation id
    }

    private static string? NameOf(KafkaError error) =>
        error switch
        {
            KafkaError.None => null,
            KafkaError.SaslAuthenticationFailed => Reply.Unauthenticated,
            KafkaError.TopicAuthorizationFailed
            or KafkaError.GroupAuthorizationFailed
            or KafkaError.ClusterAuthorizationFailed
            or KafkaError.TransactionalIdAuthorizationFailed => Reply.Denied,
            _ => error.ToString(),
        };

    /// <summary>The first error at any depth of a response.</summary>
    private static KafkaError ErrorIn(object? value) =>
        value switch
        {
            KafkaError error => error,
            Array items => items.Cast<object>().Select(ErrorIn).FirstOrDefault(static error => error != KafkaError.None),
            not null when value.GetType().Assembly == typeof(KafkaError).Assembly => ErrorIn(
                Array.ConvertAll(value.GetType().GetProperties(), property => property.GetValue(value))
            ),
            _ => KafkaError.None,
        };
}
