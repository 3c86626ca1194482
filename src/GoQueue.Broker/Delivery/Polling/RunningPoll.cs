using GoQueue.Broker.Groups;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Delivery.Polling;

/// <summary>One poll from its arrival to its response. Disposing it removes the poll from its dispatcher.</summary>
internal sealed class RunningPoll(PollRequest request, TimeSpan startedAt) : IDisposable
{
    private GroupDispatcher? dispatcher;

    public PollRequest Request { get; set; } = request;

    /// <summary>The monotonic time at which the client's call arrived.</summary>
    public TimeSpan ArrivedAt { get; } = startedAt - request.Age;

    public PollTicket Ticket { get; } = new();

    /// <summary>Set by <see cref="Bind"/>.</summary>
    public PollSources Sources { get; private set; } = null!;

    public GroupDispatcher Dispatcher => dispatcher!;

    /// <summary>Null if a single leader enforces the consumer's in-flight limit.</summary>
    public ConsumerLeaseLimit? Limit { get; set; }

    /// <summary>Whether the poll must ask the leaders before it relies on its dispatcher.</summary>
    public bool MustAsk { get; set; } = true;

    /// <summary>Whether a resumed member's earlier leases were returned.</summary>
    public bool HasReturnedLeases { get; set; }

    public void Bind(PollSources sources, GroupDispatcher current)
    {
        if (dispatcher != current)
        {
            Dispose(); // the group was deleted and created again
            dispatcher = current;
        }

        MustAsk |= current.Bind(Ticket, sources.Partitions);
        Sources = sources with { Partitions = Ticket.Queue!.Partitions }; // waiting polls share one list
        Ticket.IsOutdated ??= image => Sources.IsOutdated(image, Request);
        Ticket.MayGainTopics = Sources.Member == 0 && (Request.Partitions is not null || Request.Topics!.Any(TopicPattern.IsPattern));
    }

    public void Dispose() => dispatcher?.Close(Ticket);
}
