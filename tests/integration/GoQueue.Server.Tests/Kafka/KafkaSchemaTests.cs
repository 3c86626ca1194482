using System.Buffers;
using System.IO.Pipelines;
using System.Reflection;
using GoQueue.Core;
using GoQueue.Kafka.Protocol;
using KafkaApi = GoQueue.Kafka.Protocol.Api;

namespace GoQueue.Server.Tests.Kafka;

/// <summary>What is made from the schema of Kafka's protocol: every request and every response, in each version that is spoken.</summary>
[Trait("Speed", "Slow")]
public sealed class KafkaSchemaTests
{
    private static readonly MethodInfo TripMethod = typeof(KafkaSchemaTests).GetMethod(
        nameof(TripAsync),
        BindingFlags.NonPublic | BindingFlags.Static
    )!;

    public static TheoryData<string> Requests => [.. KafkaApi.All.Select(static api => api.Name)];

    [Theory]
    [InlineData("Produce", 7)]
    [InlineData("Fetch", 10)]
    [InlineData("ListOffsets", 4)]
    [InlineData("Metadata", 7)]
    [InlineData("OffsetCommit", 6)]
    [InlineData("OffsetFetch", 5)]
    [InlineData("JoinGroup", 3)]
    public void The_versions_of_Kafka_2_1_are_supported(string name, int version)
    {
        KafkaApi api = KafkaApi.All.Single(one => one.Name == name);
        Assert.InRange(version, api.Oldest, api.Newest);
    }

    [Theory]
    [MemberData(nameof(Requests))]
    public async Task A_message_is_read_as_it_was_written(string name)
    {
        KafkaApi api = KafkaApi.All.Single(one => one.Name == name);
        foreach (
            Type type in typeof(KafkaApi).Assembly.GetTypes().Where(type => type.Name == name + "Request" || type.Name == name + "Response")
        )
        {
            for (short version = api.Oldest; version <= api.Newest; version++)
            {
                await (Task)TripMethod.MakeGenericMethod(type).Invoke(null, [Activator.CreateInstance(type), api, version])!;
                await (Task)TripMethod.MakeGenericMethod(type).Invoke(null, [Filled(type, new Random(version)), api, version])!;
            }
        }
    }

    private static async Task TripAsync<T>(T message, KafkaApi api, short version)
        where T : IMessage<T>
    {
        byte[] written = await WriteAsync(message, api, version);
        Assert.Equal(written, await WriteAsync(Read<T>(written, api, version), api, version));
        if (written.Length > 0) // some ask for nothing
        {
            Assert.Throws<InvalidDataException>(() => Read<T>(written[..^1], api, version));
        }
    }

    private static T Read<T>(byte[] bytes, KafkaApi api, short version)
        where T : IMessage<T>
    {
        BodyReader from = new(new ReadOnlySequence<byte>(bytes), version, api.IsFlexible(version));
        T message = T.Read(ref from);
        return from.IsAtEnd ? message : throw new InvalidDataException($"{typeof(T).Name} {version} ends elsewhere");
    }

    private static async Task<byte[]> WriteAsync<T>(T message, KafkaApi api, short version)
        where T : IMessage<T>
    {
        Pipe pipe = new(new PipeOptions(pauseWriterThreshold: 0));
        using ResponseWriter answer = new(7, version, api.IsFlexible(version), hasPlainHeader: true);
        message.Write(answer);
        await using ITimer patience = TimeProvider.System.CreateTimer(
            static _ => { },
            null,
            Timeout.InfiniteTimeSpan,
            Timeout.InfiniteTimeSpan
        );
        await answer.SendAsync(pipe.Writer, patience, Timeout.InfiniteTimeSpan, CancellationToken.None);
        return (await pipe.Reader.ReadAsync()).Buffer.Slice(8).ToArray(); // behind length and correlation
    }

    /// <summary>With something else than nothing in every field.</summary>
    /// <param name="items">In each array; those within have fewer.</param>
    private static object Filled(Type type, Random random, int items = 40)
    {
        if (Nullable.GetUnderlyingType(type) is { } inner)
        {
            return Filled(inner, random, items);
        }

        if (type.IsArray)
        {
            Array array = Array.CreateInstance(type.GetElementType()!, Math.Max(1, items));
            for (int i = 0; i < array.Length; i++)
            {
                array.SetValue(Filled(type.GetElementType()!, random, items / 8), i);
            }

            return array;
        }

        if (Plain(type, random) is { } plain)
        {
            return plain;
        }

        object message = Activator.CreateInstance(type)!;
        foreach (PropertyInfo field in type.GetProperties().Where(static field => field.SetMethod is { IsPublic: true }))
        {
            field.SetValue(message, Filled(field.PropertyType, random, items));
        }

        return message;
    }

    private static object? Plain(Type type, Random random) =>
        type == typeof(bool) ? true
        : type == typeof(byte) ? (byte)random.Next(1, 100)
        : type == typeof(short) ? (short)random.Next(1, short.MaxValue)
        : type == typeof(int) ? random.Next(1, int.MaxValue)
        : type == typeof(long) ? random.NextInt64(1, long.MaxValue)
        : type == typeof(double) ? random.NextDouble() + 1
        : type == typeof(Guid) ? Guid.NewGuid()
        : type == typeof(KafkaError) ? KafkaError.InvalidRequest
        : type == typeof(string) ? new string('x', random.Next(1, 300))
        : type == typeof(ReadOnlySequence<byte>) ? new ReadOnlySequence<byte>(new byte[random.Next(1, 300)])
        : type == typeof(IReadOnlyList<BufferSlice>) ? new[] { BufferSlice.CopyOf(new byte[5]), BufferSlice.CopyOf(new byte[200]) }
        : null;
}
