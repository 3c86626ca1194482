using System.Text.Json;
using GoQueue.Client;
using Microsoft.Extensions.Configuration;

namespace GoQueue.Hosting;

/// <summary>Application-wide options. Values in the configuration section override the values that are set in code.</summary>
public sealed class GoQueueOptions
{
    /// <summary>A connection string, or the name of an entry in <c>ConnectionStrings</c>. Default: the entry <c>goqueue</c>.</summary>
    public string? ConnectionString { get; set; }

    /// <summary>
    /// How long startup waits for an unavailable broker. The application then starts, and keeps connecting in the background. Default 5 s.
    /// </summary>
    public TimeSpan StartupTimeout { get; set; } = TimeSpan.FromSeconds(5);

    /// <summary>The options of the shared producer. Default: no linger, because requests usually wait for their publish.</summary>
    public ProducerOptions Producer { get; set; } = new() { Linger = TimeSpan.Zero };

    /// <summary>The options of the default serializer. Default: the web defaults, with camel-case names.</summary>
    public JsonSerializerOptions Json { get; } = new(JsonSerializerDefaults.Web);

    /// <summary>Changes the client options after the configuration has been read, for example to supply renewable tokens.</summary>
    public Func<GoQueueClientOptions, GoQueueClientOptions>? ConfigureClient { get; set; }

    /// <summary>The handlers that the application has registered, for extensions that check their setup at startup.</summary>
    public IEnumerable<HandlerDescription> DescribeHandlers() =>
        Handlers.Select(static one => new HandlerDescription(one.Topic, one.Group, one.MessageType, one.InvokeBatch is not null));

    internal IConfiguration? Configuration { get; set; }

    internal List<TopicDeclaration> Topics { get; } = [];

    internal List<ScheduleDeclaration> Schedules { get; } = [];

    internal List<HandlerRegistration> Handlers { get; } = [];

    internal List<MessageMiddleware> Middleware { get; } = [];

    internal Dictionary<string, GroupOptions> Groups { get; } = new(StringComparer.Ordinal);

    internal GroupOptions Subscribe(string group, string topic)
    {
        Groups.TryAdd(group, new GroupOptions());
        Groups[group].Topics.Add(topic);
        return Groups[group];
    }
}

/// <summary>A registered handler.</summary>
/// <param name="Topic">A topic name or pattern.</param>
/// <param name="Group">The consumer group.</param>
/// <param name="MessageType">The type of the messages that it handles.</param>
/// <param name="IsBatch">Whether it is a batch handler.</param>
public sealed record HandlerDescription(string Topic, string Group, Type MessageType, bool IsBatch);

internal sealed record TopicDeclaration(string Name, int Partitions, TopicConfiguration? Configuration);

internal sealed record ScheduleDeclaration(string Topic, string Name, ScheduleRule Rule, object Message, bool IsUnique);

internal sealed record HandlerRegistration(string Topic, string Group, Type MessageType)
{
    /// <summary>For a batch handler, the dispatcher sets this to a <see cref="BatchCollector"/>.</summary>
    public Func<object, MessageContext, CancellationToken, Task>? Invoke { get; init; }

    /// <summary>Null unless this is a batch handler.</summary>
    public BatchInvoker? InvokeBatch { get; init; }
}
