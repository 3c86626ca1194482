using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Serialization;
using GoQueue.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace GoQueue.Hosting;

/// <summary>Registers handlers, and the topics, groups and schedules that the application declares at startup.</summary>
public sealed class GoQueueBuilder
{
    internal GoQueueBuilder(IServiceCollection services) => Services = services;

    /// <summary>The application's services.</summary>
    public IServiceCollection Services { get; }

    /// <summary>Handles the messages of one type. Each delivery resolves the handler from a new dependency injection scope.</summary>
    /// <param name="topic">A topic name, or a pattern such as <c>orders-*</c>. The handler waits until the topic exists.</param>
    /// <param name="group">The consumer group. Instances with the same group share the messages.</param>
    /// <param name="configure">Changes the options of the group, which all of its handlers share.</param>
    public GoQueueBuilder AddHandler<TMessage, [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] THandler>(
        string topic,
        string group,
        Action<GroupOptions>? configure = null
    )
        where THandler : class, IMessageHandler<TMessage>
    {
        Services.TryAddScoped<THandler>();
        return AddHandler<TMessage>(
            topic,
            group,
            static (message, context, cancel) => context.Services.GetRequiredService<THandler>().HandleAsync(message, context, cancel),
            configure
        );
    }

    /// <summary>Handles the messages of one type with a delegate. <see cref="MessageContext.Services"/> is the delivery's scope.</summary>
    public GoQueueBuilder AddHandler<TMessage>(
        string topic,
        string group,
        Func<TMessage, MessageContext, CancellationToken, Task> handler,
        Action<GroupOptions>? configure = null
    ) =>
        Subscribe(
            new HandlerRegistration(topic, group, typeof(TMessage))
            {
                Invoke = (message, context, cancel) => handler((TMessage)message, context, cancel),
            },
            configure
        );

    /// <summary>
    /// Handles the messages of one type in batches; see <see cref="GroupOptions.BatchSize"/>. Each batch resolves the handler from a new
    /// dependency injection scope. The group cannot have another handler on the same topic.
    /// </summary>
    public GoQueueBuilder AddBatchHandler<
        TMessage,
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] THandler
    >(string topic, string group, Action<GroupOptions>? configure = null)
        where THandler : class, IBatchHandler<TMessage>
    {
        Services.TryAddScoped<THandler>();
        return AddBatchHandler<TMessage>(
            topic,
            group,
            static (batch, services, cancel) => services.GetRequiredService<THandler>().HandleAsync(batch, cancel),
            configure
        );
    }

    /// <summary>Handles the messages of one type in batches with a delegate, which receives the batch's scope.</summary>
    public GoQueueBuilder AddBatchHandler<TMessage>(
        string topic,
        string group,
        Func<IReadOnlyList<BatchItem<TMessage>>, IServiceProvider, CancellationToken, Task> handler,
        Action<GroupOptions>? configure = null
    )
    {
        return Subscribe(new HandlerRegistration(topic, group, typeof(TMessage)) { InvokeBatch = InvokeAsync }, configure);

        Task InvokeAsync(IEnumerable<BatchItem<object>> batch, IServiceProvider services, CancellationToken cancellationToken) =>
            handler(
                [.. batch.Select(static one => new BatchItem<TMessage>((TMessage)one.Message, one.Context))],
                services,
                cancellationToken
            );
    }

    /// <summary>
    /// Adds middleware around every handler. The first one added is the outermost. Each delivery resolves it from its scope.
    /// </summary>
    public GoQueueBuilder UseMiddleware<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] TMiddleware>()
        where TMiddleware : class, IMessageMiddleware
    {
        Services.TryAddScoped<TMiddleware>();
        return UseMiddleware(
            static (message, context, next, cancel) =>
                context.Services.GetRequiredService<TMiddleware>().InvokeAsync(message, context, next, cancel)
        );
    }

    /// <summary>Adds a delegate as middleware around every handler. The first one added is the outermost.</summary>
    public GoQueueBuilder UseMiddleware(MessageMiddleware middleware)
    {
        ArgumentNullException.ThrowIfNull(middleware);
        return Configure(options => options.Middleware.Add(middleware));
    }

    /// <summary>Creates a topic if it is missing. An existing topic is not changed; different settings are logged as a warning.</summary>
    /// <param name="partitions">The number of partitions; 0 uses the broker's default.</param>
    public GoQueueBuilder AddTopic(string name, int partitions = 0, TopicConfiguration? configuration = null)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(name);
        ArgumentOutOfRangeException.ThrowIfNegative(partitions);
        return Configure(options => options.Topics.Add(new TopicDeclaration(name, partitions, configuration)));
    }

    /// <summary>
    /// Creates a job queue if it is missing: a topic that keeps unprocessed jobs and has a job history, and a group of the same name.
    /// Startup fails if an ordinary topic has the name.
    /// </summary>
    /// <param name="configure">Changes the options of the queue's group. Broker settings are merged with those of an operator.</param>
    /// <param name="partitions">The number of partitions of a new queue; 0 uses the broker's default.</param>
    /// <param name="history">How long a new queue keeps ended jobs and their results. Default 7 days.</param>
    public GoQueueBuilder AddJobQueue(string name, Action<GroupOptions>? configure = null, int partitions = 0, TimeSpan? history = null)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(name);
        ArgumentOutOfRangeException.ThrowIfNegative(partitions);
        return Configure(options =>
        {
            GroupOptions group = options.Subscribe(name, name);
            group.Queue = new JobQueueOptions { Partitions = partitions, History = history };
            configure?.Invoke(group);
        });
    }

    /// <summary>Handles the jobs of one type as the group of their queue. Each delivery resolves the handler from a new scope.</summary>
    /// <param name="queue">The job queue, which is declared as by <see cref="AddJobQueue"/>.</param>
    public GoQueueBuilder AddJobHandler<TJob, [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] THandler>(
        string queue
    )
        where THandler : class, IMessageHandler<TJob> =>
        AddHandler<TJob, THandler>(queue, queue, static group => group.Queue ??= new JobQueueOptions());

    /// <summary>Limits the running handlers of several job queues together. The queues take turns.</summary>
    /// <param name="concurrency">1 to 10,000. A lower <see cref="GroupOptions.Concurrency"/> still limits its own queue.</param>
    /// <param name="queues">Queues that have a handler other than a batch handler.</param>
    public GoQueueBuilder ShareConcurrency(int concurrency, params string[] queues)
    {
        SharedConcurrency shared = new(concurrency);
        return Configure(options => Array.ForEach(queues, queue => options.Subscribe(queue, queue).SharedConcurrency = shared));
    }

    /// <summary>Creates a consumer group or replaces its settings, even if this application has no handler for the group.</summary>
    public GoQueueBuilder AddGroup(string topic, string group, Action<GroupOptions>? configure = null)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(topic);
        ArgumentException.ThrowIfNullOrWhiteSpace(group);
        return Configure(options =>
        {
            GroupOptions settings = options.Subscribe(group, topic);
            settings.IsExplicitlyDeclared = true;
            configure?.Invoke(settings);
        });
    }

    /// <summary>Creates or updates a cron schedule. The broker publishes one message per run, however many instances declare it.</summary>
    /// <param name="timeZone">An IANA time zone, such as <c>Europe/Berlin</c>.</param>
    public GoQueueBuilder AddSchedule(string topic, string name, string cron, object message, string timeZone = "UTC") =>
        AddSchedule(topic, name, ScheduleRule.OfCron(cron, timeZone), message);

    /// <summary>Creates or updates a schedule with a cron expression or a fixed interval.</summary>
    public GoQueueBuilder AddSchedule(string topic, string name, ScheduleRule rule, object message) =>
        Configure(options => options.Schedules.Add(new ScheduleDeclaration(topic, name, rule, message, IsUnique: false)));

    /// <summary>Creates or updates a schedule that skips a run while the previous run is pending. The topic needs a job history.</summary>
    public GoQueueBuilder AddUniqueSchedule(string topic, string name, ScheduleRule rule, object message) =>
        Configure(options => options.Schedules.Add(new ScheduleDeclaration(topic, name, rule, message, IsUnique: true)));

    /// <summary>Serializes with source-generated metadata instead of reflection, using <see cref="GoQueueOptions.Json"/>.</summary>
    public GoQueueBuilder AddJsonContext(JsonSerializerContext context) =>
        Configure(options => options.Json.TypeInfoResolverChain.Add(context));

    /// <summary>Replaces System.Text.Json with another serializer.</summary>
    public GoQueueBuilder UseSerializer(IMessageSerializer serializer)
    {
        Services.Replace(ServiceDescriptor.Singleton(serializer));
        return this;
    }

    private GoQueueBuilder Subscribe(HandlerRegistration handler, Action<GroupOptions>? configure)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(handler.Topic, "topic");
        ArgumentException.ThrowIfNullOrWhiteSpace(handler.Group, "group");
        return Configure(options =>
        {
            GroupOptions settings = options.Subscribe(handler.Group, handler.Topic);
            configure?.Invoke(settings);
            options.Handlers.Add(handler);
        });
    }

    private GoQueueBuilder Configure(Action<GoQueueOptions> configure)
    {
        Services.Configure(configure);
        return this;
    }
}
