using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Text;
using GoQueue.Kafka.Protocol;

namespace GoQueue.Server.Tests.Kafka;

/// <summary>Kafka's protocol by hand, in versions without tagged fields, to send what no client sends.</summary>
internal sealed class KafkaWire(TcpClient connection, Stream stream) : IDisposable
{
    public static async Task<KafkaWire> ConnectAsync(IPEndPoint at, SslClientAuthenticationOptions? tls = null)
    {
        TcpClient connection = new();
        await connection.ConnectAsync(at);
        if (tls is null)
        {
            return new KafkaWire(connection, connection.GetStream());
        }

        SslStream encrypted = new(connection.GetStream());
        await encrypted.AuthenticateAsClientAsync(tls);
        return new KafkaWire(connection, encrypted);
    }

    /// <summary>Sends a request and answers with what follows the correlation; null when the node hangs up.</summary>
    public async Task<byte[]?> AskAsync(short key, short version, Action<ArrayBufferWriter<byte>> body)
    {
        ArrayBufferWriter<byte> request = new();
        Int16(request, key);
        Int16(request, version);
        Int32(request, 7);
        Text(request, "test");
        body(request);
        await SendAsync(request.WrittenSpan.ToArray());
        byte[]? answer = await ReceiveAsync();
        Assert.True(answer is null || BinaryPrimitives.ReadInt32BigEndian(answer) == 7);
        return answer?[4..];
    }

    /// <summary>The same with messages of the schema, in a version that has tagged fields.</summary>
    public async Task<TResponse> AskAsync<TRequest, TResponse>(ApiKey key, short version, TRequest message)
        where TRequest : IMessage<TRequest>
        where TResponse : IMessage<TResponse> =>
        Read<TResponse>(
            (await TryAskAsync(key, version, message))!,
            version,
            hasPlainHeader: key == ApiKey.ApiVersions,
            IsFlexible(key, version)
        );

    /// <summary>Returns the response for <see cref="Read"/>, or null if the node closes the connection.</summary>
    public async Task<byte[]?> TryAskAsync<TRequest>(ApiKey key, short version, TRequest message)
        where TRequest : IMessage<TRequest>
    {
        Pipe pipe = new(new PipeOptions(pauseWriterThreshold: 0));
        using ResponseWriter body = new(7, version, IsFlexible(key, version), hasPlainHeader: true);
        message.Write(body);
        await using ITimer patience = TimeProvider.System.CreateTimer(
            static _ => { },
            null,
            Timeout.InfiniteTimeSpan,
            Timeout.InfiniteTimeSpan
        );
        await body.SendAsync(pipe.Writer, patience, Timeout.InfiniteTimeSpan, CancellationToken.None);
        ReadOnlySequence<byte> written = (await pipe.Reader.ReadAsync()).Buffer.Slice(8); // behind length and correlation
        return await AskAsync((short)key, version, to =>
        {
            to.Write(IsFlexible(key, version) ? "\0"u8 : []); // no tagged fields in the header
            to.Write(written.ToArray());
        });
    }

    public static T Read<T>(byte[] answer, short version, bool hasPlainHeader = false, bool isFlexible = true)
        where T : IMessage<T>
    {
        BodyReader from = new(new ReadOnlySequence<byte>(answer), version, isFlexible);
        if (!hasPlainHeader)
        {
            from.End();
        }

        T message = T.Read(ref from);
        Assert.True(from.IsAtEnd);
        return message;
    }

    /// <summary>With its length before it.</summary>
    public async Task SendAsync(byte[] frame)
    {
        byte[] length = new byte[4];
        BinaryPrimitives.WriteInt32BigEndian(length, frame.Length);
        await SendRawAsync([.. length, .. frame]);
    }

    public async Task SendRawAsync(byte[] bytes) => await stream.WriteAsync(bytes);

    /// <summary>Null at the end of the connection.</summary>
    public async Task<byte[]?> ReceiveAsync()
    {
        try
        {
            using CancellationTokenSource patience = new(TimeSpan.FromSeconds(30));
            byte[] length = new byte[4];
            await stream.ReadExactlyAsync(length, patience.Token);
            byte[] frame = new byte[BinaryPrimitives.ReadInt32BigEndian(length)];
            await stream.ReadExactlyAsync(frame, patience.Token);
            return frame;
        }
        catch (IOException)
        {
            return null;
        }
    }

    public static void Int16(ArrayBufferWriter<byte> to, short value)
    {
        BinaryPrimitives.WriteInt16BigEndian(to.GetSpan(2), value);
        to.Advance(2);
    }

    public static void Int32(ArrayBufferWriter<byte> to, int value)
    {
        BinaryPrimitives.WriteInt32BigEndian(to.GetSpan(4), value);
        to.Advance(4);
    }

    public static void Text(ArrayBufferWriter<byte> to, string text)
    {
        Int16(to, (short)Encoding.UTF8.GetByteCount(text));
        to.Write(Encoding.UTF8.GetBytes(text));
    }

    public void Dispose() => connection.Dispose();

    private static bool IsFlexible(ApiKey key, short version) => GoQueue.Kafka.Protocol.Api.Find((short)key)!.IsFlexible(version);
}
