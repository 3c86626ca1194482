namespace GoQueue.Server.Observability;

/// <summary>Makes the loggers of this process, and knows what they wrote last.</summary>
internal sealed class KeepingLoggerFactory(RecentLog recent, TopicNameEnricher topicNames, ILoggerProvider provider, LogFilters filters)
    : LoggerFactory([provider], filters)
{
    public RecentLog Recent => recent;

    public TopicNameEnricher TopicNames => topicNames;
}
