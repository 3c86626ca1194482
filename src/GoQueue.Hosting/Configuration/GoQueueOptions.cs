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

    internal IConfiguration? Configuration { get; set; }

    internal List<TopicDeclaration> Topics { get; } = [];

    internal List<ScheduleDeclaration> Schedules { get; } = [];

    internal List<HandlerRegistration> Handlers { get; } = [];

    internal Dictionary<string, GroupOptions> Groups { get; } = new(StringComparer.Ordinal);

    internal GroupOptions Subscribe(string group, string topic)
    {
        Groups.TryAdd(group, new GroupOptions());
        Groups[group].Topics.Add(topic);
        return Groups[group];
    }
}

internal sealed record TopicDeclaration(string Name, int Partitions, TopicConfiguration? Configuration);

internal sealed record ScheduleDeclaration(string Topic, string Name, ScheduleRule Rule, object Message);

internal sealed record HandlerRegistration(
    string Topic,
    string Group,
    Type MessageType,
    Func<object, MessageContext, CancellationToken, Task> Invoke
);
