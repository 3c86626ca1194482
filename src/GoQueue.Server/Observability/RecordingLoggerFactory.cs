namespace GoQueue.Server.Observability;

/// <summary>A logger factory that also retains recent log events.</summary>
internal sealed class RecordingLoggerFactory(RecentLog recent, TopicNameEnricher topicNames, ILoggerProvider provider, LogFilters filters)
    : LoggerFactory([provider], filters)
{
    public RecentLog Recent => recent;

    public TopicNameEnricher TopicNames => topicNames;
}
