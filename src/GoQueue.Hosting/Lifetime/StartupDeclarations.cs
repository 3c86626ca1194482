using System.Reflection;
using GoQueue.Client;
using GoQueue.Core;
using Microsoft.Extensions.Logging;

namespace GoQueue.Hosting;

/// <summary>Declares the application's topics, groups and schedules. It starts on first use and retries until it succeeds.</summary>
internal sealed class StartupDeclarations : IAsyncDisposable
{
    private static readonly TimeSpan RetryBackoff = TimeSpan.FromSeconds(1);

    private readonly IGoQueueClient client;
    private readonly HostingLog log;
    private readonly List<(string Description, Func<Task> Run)> steps = [];
    private readonly CancellationTokenSource stopping = new();
    private readonly Lazy<Task> running;
    private volatile TaskCompletionSource nextAttempt = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile GoQueueException? failure;

    public StartupDeclarations(
        IGoQueueClient client,
        HostSettings settings,
        MessageEncoder encoder,
        GroupDeclarations groups,
        HostingLog log
    )
    {
        this.client = client;
        this.log = log;
        running = new Lazy<Task>(RunAsync);
        steps.Add(("connect to the broker", () => GoQueueHealthCheck.PingAsync(client, stopping.Token)));
        foreach ((string name, GroupOptions group) in settings.Options.Groups)
        {
            if (group.Queue is { } queue)
            {
                JobQueueOptions wanted = queue with { KeepKeyOrder = group.KeepKeyOrder };
                steps.Add(($"declare job queue '{name}'", () => client.Jobs.CreateQueueAsync(name, wanted, stopping.Token)));
            }
        }

        foreach (TopicDeclaration topic in settings.Options.Topics)
        {
            steps.Add(($"declare topic '{topic.Name}'", () => DeclareAsync(topic)));
        }

        foreach ((string name, GroupOptions group) in settings.Options.Groups)
        {
            steps.Add(($"declare group '{name}'", () => groups.DeclareAsync(name, group, stopping.Token)));
        }

        foreach ((string topic, string name, ScheduleRule rule, object message, bool isUnique) in settings.Options.Schedules)
        {
            ProducerMessage encoded = encoder.Encode(message) with { IsUnique = isUnique };
            steps.Add(($"declare schedule '{name}'", () => client.Schedules.UpsertAsync(topic, name, rule, encoded, stopping.Token)));
        }
    }

    public Task Completion => running.Value;

    /// <summary>Why the declarations have not completed, or null if no attempt has failed since the last success.</summary>
    public string? Problem => failure?.Message;

    /// <summary>Whether waiting can resolve an error. Another application may be about to create a missing topic.</summary>
    public static bool IsTransient(GoQueueException error) => error.IsRetriable || error.Code == ErrorCode.UnknownTopic;

    /// <exception cref="GoQueueException">The broker rejected a declaration, or was still unavailable after the timeout.</exception>
    public async Task EnsureCompletedAsync(TimeSpan timeout, CancellationToken cancellationToken)
    {
        if (Completion.IsCompletedSuccessfully)
        {
            return;
        }

        using CancellationTokenSource limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(timeout);
        while (!Completion.IsCompleted)
        {
            Task progress = Task.WhenAny(Completion, nextAttempt.Task);
            cancellationToken.ThrowIfCancellationRequested();
            GoQueueException? last = failure;
            if (limit.IsCancellationRequested || (last is not null && !IsTransient(last)))
            {
                throw GoQueueModelFactory.Exception(last?.Code ?? ErrorCode.Timeout, last?.Detail ?? "the broker has not responded yet");
            }

            await progress.WaitAsync(limit.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await Completion.ConfigureAwait(false);
    }

    public async ValueTask DisposeAsync()
    {
        await stopping.CancelAsync().ConfigureAwait(false);
        if (running.IsValueCreated)
        {
            await Completion.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task RunAsync()
    {
        for (int step = 0; step < steps.Count; )
        {
            try
            {
                await steps[step].Run().ConfigureAwait(false);
                failure = null;
                step++;
            }
            catch (Exception problem) when (!stopping.IsCancellationRequested)
            {
                Report(steps[step].Description, problem);
                await Task.Delay(RetryBackoff, stopping.Token).ConfigureAwait(false);
            }
        }
    }

    private void Report(string step, Exception problem)
    {
        (ErrorCode code, string detail) = problem is GoQueueException known
            ? (known.Code, known.Detail)
            : (ErrorCode.InvalidConfiguration, problem.Message);
        GoQueueException error = GoQueueModelFactory.Exception(code, $"cannot {step}: {detail}");
        if (code != failure?.Code)
        {
            log.NotReady(IsTransient(error) ? LogLevel.Warning : LogLevel.Error, error.Message);
        }

        failure = error;
        TaskCompletionSource attempted = nextAttempt;
        nextAttempt = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        attempted.SetResult();
    }

    private async Task DeclareAsync(TopicDeclaration topic)
    {
        TopicDescription actual = await client
            .Admin.CreateTopicIfNotExistsAsync(topic.Name, topic.Partitions, topic.Configuration, stopping.Token)
            .ConfigureAwait(false);
        if (topic.Partitions > 0 && topic.Partitions != actual.Partitions.Count)
        {
            log.TopicDiffers(topic.Name, nameof(topic.Partitions), actual.Partitions.Count, topic.Partitions);
        }

        foreach (PropertyInfo setting in topic.Configuration is null ? [] : typeof(TopicConfiguration).GetProperties())
        {
            if (setting.GetValue(topic.Configuration) is { } declared && !declared.Equals(setting.GetValue(actual.Configuration)))
            {
                log.TopicDiffers(topic.Name, setting.Name, setting.GetValue(actual.Configuration), declared);
            }
        }
    }
}
