using GoQueue.Client;
using GoQueue.Core.Records;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using static GoQueue.Hosting.SectionReader;

namespace GoQueue.Hosting;

/// <summary>Merges the options from code and configuration. Every error is an <see cref="OptionsValidationException"/>.</summary>
internal sealed class HostSettings
{
    private const string DefaultSection = "GoQueue";
    private const string DefaultConnectionName = "goqueue";

    private readonly IConfiguration? root;
    private readonly IConfigurationSection? section;

    public HostSettings(GoQueueOptions options, IConfiguration? application)
    {
        Options = options;
        root = options.Configuration as IConfigurationRoot ?? application;
        section = options.Configuration as IConfigurationSection ?? root?.GetSection(DefaultSection);

        List<string> errors = [];
        SectionReader reader = new SectionReader(section, errors)
            .Read("ConnectionString", value => options.ConnectionString = value)
            .Read("StartupTimeout", value => options.StartupTimeout = ConnectionSettings.Duration(value));
        if (options.StartupTimeout is not { Ticks: >= 0, TotalDays: <= 1 })
        {
            errors.Add($"{Path}:StartupTimeout must be between zero and a day");
        }

        ReadProducer(reader.Child("Producer"));
        SectionReader groups = reader.Child("Groups");
        foreach ((string name, GroupOptions group) in options.Groups)
        {
            ReadGroup(groups.Child(name), group);
            errors.AddRange(group.Validate().Select(error => $"{Path}:Groups:{name}:{error}"));
            if (
                group.SharedConcurrency is not null
                && !options.Handlers.Any(handler => handler.Group == name && handler.InvokeBatch is null)
            )
            {
                errors.Add($"ShareConcurrency names the queue '{name}', which has no handler or only a batch handler");
            }
        }

        groups.RejectUnknownKeys();
        reader.RejectUnknownKeys(ConnectionSettings.Keys);
        if (errors.Count > 0)
        {
            throw Invalid(errors);
        }
    }

    public GoQueueOptions Options { get; }

    private string Path => section?.Path ?? DefaultSection;

    /// <summary>The connection string in effect, and the key that it came from or is expected in.</summary>
    private (string? Value, string Key) Connection
    {
        get
        {
            string given = Options.ConnectionString ?? DefaultConnectionName;
            string? named = root?.GetConnectionString(given);
            bool isName = named is not null || (given != "localhost" && given.AsSpan().IndexOfAny(":=.,") < 0);
            return isName
                ? (string.IsNullOrWhiteSpace(named) ? null : named, $"ConnectionStrings:{given}")
                : (given, $"{Path}:ConnectionString");
        }
    }

    /// <summary>Separate from the constructor, because tests register their own client options and need no address.</summary>
    public GoQueueClientOptions ReadClientOptions()
    {
        List<string> errors = [];
        GoQueueClientOptions client = new() { Address = "" };
        SectionReader reader = new(section, errors);
        foreach (string key in ConnectionSettings.Keys)
        {
            reader.Read(key, value => client = ConnectionSettings.Apply(client, key, value));
        }

        try
        {
            client = Connection.Value is { } text ? ConnectionSettings.Apply(client, text) : client;
        }
        catch (FormatException invalid)
        {
            errors.Add($"{Connection.Key}: {invalid.Message}");
        }

        client = Options.ConfigureClient?.Invoke(client) ?? client;
        if (errors.Count == 0 && client.Address.Length == 0)
        {
            errors.Add($"The broker address is missing: set {Connection.Key} or {Path}:Address, for example to localhost:9000");
        }

        return errors.Count == 0 ? client : throw Invalid(errors);
    }

    public GoQueueClient Connect(GoQueueClientOptions client, ILoggerFactory logging)
    {
        try
        {
            return GoQueueClient.Connect(client with { LoggerFactory = client.LoggerFactory ?? logging });
        }
        catch (ArgumentException invalid)
        {
            // The client's validation errors start with the name of the option.
            string source = Connection.Value is null ? $"{Path}:" : $"{Connection.Key} or {Path}:";
            throw Invalid([invalid.Message.Replace($"{nameof(GoQueueClientOptions)}: ", source, StringComparison.Ordinal)]);
        }
    }

    private static OptionsValidationException Invalid(List<string> errors) => new("", typeof(GoQueueOptions), errors);

    private static void ReadGroup(SectionReader reader, GroupOptions group) =>
        reader
            .Read("Concurrency", value => group.Concurrency = Integer(value))
            .Read("MaxAttempts", value => group.MaxAttempts = Integer(value))
            .Read("RetrySchedule", value =>
                group.RetrySchedule = [
                    .. value
                        .Split(',', StringSplitOptions.TrimEntries)
                        .Select(static delay => ConnectionSettings.Duration(delay, maxDays: 7)),
                ]
            )
            .Read("DeadLetterTopic", value => group.DeadLetterTopic = value)
            .Read("Visibility", value => group.Visibility = ConnectionSettings.Duration(value))
            .Read("DurableLeases", value => group.DurableLeases = ConnectionSettings.Boolean(value))
            .Read("Filter", value => group.Filter = value)
            .Read("Rate", value => group.Rate = value)
            .Read("GroupConcurrency", value => group.GroupConcurrency = Integer(value))
            .Read("KeyRate", value => group.KeyRate = value)
            .Read("KeyConcurrency", value => group.KeyConcurrency = Integer(value))
            .Read("Burst", value => group.Burst = Integer(value))
            .Read("KeyBurst", value => group.KeyBurst = Integer(value))
            .Read("JobQueue", value => group.JobQueue = ConnectionSettings.Boolean(value))
            .Read("Observer", value => group.Observer = ConnectionSettings.Boolean(value))
            .Read("Merge", value => group.Merge = ConnectionSettings.Boolean(value))
            .Read("KeepKeyOrder", value => group.KeepKeyOrder = ConnectionSettings.Boolean(value))
            .Read("IgnoreUnknownTypes", value => group.IgnoreUnknownTypes = ConnectionSettings.Boolean(value))
            .Read("UnknownTypeTimeout", value => group.UnknownTypeTimeout = ConnectionSettings.Duration(value))
            .Read("BatchSize", value => group.BatchSize = Integer(value))
            .Read("BatchWait", value => group.BatchWait = ConnectionSettings.Duration(value))
            .Read("IsManagedElsewhere", value => group.IsManagedElsewhere = ConnectionSettings.Boolean(value))
            .Read("HandlerTimeout", value => group.HandlerTimeout = ConnectionSettings.Duration(value))
            .Read("StopTimeout", value => group.StopTimeout = ConnectionSettings.Duration(value))
            .RejectUnknownKeys();

    private void ReadProducer(SectionReader reader)
    {
        ProducerOptions producer = Options.Producer;
        reader
            .Read("Acks", value => producer = producer with { Acks = Choice<ProducerAcks>(value) })
            .Read("Compression", value => producer = producer with { Compression = Choice<CompressionCodec>(value) })
            .Read("Linger", value => producer = producer with { Linger = ConnectionSettings.Duration(value) })
            .Read("DeliveryTimeout", value => producer = producer with { DeliveryTimeout = ConnectionSettings.Duration(value) })
            .RejectUnknownKeys();
        Options.Producer = producer;
    }
}
