using System.ComponentModel;
using System.Globalization;
using System.Text.Json;
using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Topics;
using GoQueue.Server.Protocols.Rest;
using GoQueue.Server.Runtime;
using GoQueue.Server.Security.Tenants;

namespace GoQueue.Server.Api.Browsing;

/// <summary>
/// <c>GET .../messages/{offset}/state</c>: a message's current state in the log and in each group. Its history is in its trace.
/// </summary>
internal sealed class StateEndpoint(RestContext rest, BrokerPorts broker, MessageStates states)
{
    private const int MaxGroups = 200;
    private const int MaxConcurrency = 16;

    public async Task HandleAsync(HttpContext context)
    {
        if (!rest.PartitionOf(context).TryGet(out (TopicImage Topic, TopicPartition Partition) target, out Error error))
        {
            await Problem.WriteAsync(context, error);
            return;
        }

        if (
            !long.TryParse((string?)context.Request.RouteValues["offset"], NumberStyles.None, CultureInfo.InvariantCulture, out long number)
            || number >= long.MaxValue / 4
        )
        {
            await Problem.WriteAsync(context, ErrorCode.InvalidArgument, "the offset in the path must be an integer of 0 or more");
            return;
        }

        if (
            !(await states.LogStateAsync(target.Partition, new Offset(number), context.RequestAborted)).TryGet(
                out MessageStateAnswer? state,
                out error
            )
        )
        {
            await Problem.WriteAsync(context, error);
            return;
        }

        MessageStateAnswer response = state with { Groups = await GroupsAsync(context, target.Partition, new Offset(number), state) };
        context.Response.Headers.CacheControl = "no-store";
        await JsonReply.SendAsync(context, StatusCodes.Status200OK, response, static (json, in given) =>
            JsonSerializer.Serialize(json, given, BrowseJson.Strict.MessageStateAnswer)
        );
    }

    /// <summary>Returns the message's state in each group that has read this partition.</summary>
    private async Task<IReadOnlyList<MessageInGroup>> GroupsAsync(
        HttpContext context,
        TopicPartition partition,
        Offset offset,
        MessageStateAnswer log
    )
    {
        if (!(await broker.Api.Groups.ListAsync(context.RequestAborted)).TryGet(out IReadOnlyList<GroupSummary>? all, out _))
        {
            return [];
        }

        GroupSummary[] shown = [.. all.Where(group => rest.Access.IsVisible(context, ResourceKind.Group, group.Group)).Take(MaxGroups)];
        MessageInGroup?[] found = new MessageInGroup?[shown.Length];
        await Parallel.ForAsync(
            0,
            shown.Length,
            new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrency, CancellationToken = context.RequestAborted },
            async (i, token) =>
                found[i] = (await broker.Api.Groups.DescribeMessagesAsync(shown[i].Group, partition, offset, offset.Next, token)).TryGet(
                    out GroupMessages? messages,
                    out Error reason
                )
                    ? messages.Start.IsNone
                        ? null
                        : MessageStates.InGroup(shown[i].Group, messages, offset) with
                        {
                            Paused = shown[i].State == GroupState.Paused,
                        }
                    : reason.Code == ErrorCode.UnknownGroup
                        ? null
                        : new MessageInGroup
                        {
                            Group = shown[i].Group,
                            State = "unknown",
                            Detail = context.ToExternal(reason).Detail,
                        }
        );
        IEnumerable<MessageInGroup> groups = await states.CompleteAsync(
            [.. found.OfType<MessageInGroup>()],
            partition,
            offset,
            log,
            context.RequestAborted
        );
        return [.. groups.Select(state => state with { Group = context.ToExternal(state.Group) })];
    }
}

/// <summary>The response of GET .../messages/{offset}/state.</summary>
internal sealed record MessageStateAnswer
{
    [Description(
        "readable; scheduled (pending until deliverAt); expired (at expiredAt); removed (by retention or compaction); beyond (the "
            + "offset is not readable yet); undecided (after the start of an open transaction); aborted (part of an aborted transaction); "
            + "missing (an internal record, or removed by compaction)."
    )]
    public required string State { get; init; }

    public required long LogStartOffset { get; init; }

    public required long HighWatermark { get; init; }

    public long? DeliverAt { get; init; }

    public long? ExpiredAt { get; init; }

    [Description("Groups that have consumed from this partition.")]
    public required IReadOnlyList<MessageInGroup> Groups { get; init; }

    /// <summary>The only group that receives a redriven message, without a tenant prefix.</summary>
    internal string? Recipient { get; init; }
}

/// <summary>The state of a message in one group.</summary>
internal sealed record MessageInGroup
{
    public required string Group { get; init; }

    [Description(
        "waiting, in-work (leased to consumer), retrying (failed; redelivered from retryAt), delayed (snoozed until retryAt), "
            + "done (the group has passed the "
            + "message; see outcome), skipped (not settled, but expired, removed, aborted or redriven to another group), or unknown."
    )]
    public required string State { get; init; }

    [Description(
        "For state done: acked, dead-lettered, discarded, cancelled, redriven, skipped (by an offset reset), replayed (passed again after an "
            + "offset reset, with no later trace), or unknown. Without a trace the outcome "
            + "is unknown: the message may also have been purged, or may precede the group's start position."
    )]
    public string? Outcome { get; init; }

    [Description("True if the group is paused and receives no messages.")]
    public bool Paused { get; init; }

    [Description("True if the message is not in flight and does not match the group's current filter.")]
    public bool? Filtered { get; init; }

    [Description(
        "True if the message is done and an earlier filter may have skipped it. The broker does not know whether it was delivered."
    )]
    public bool? FilterChanged { get; init; }

    [Description("The limit that holds the message back: rate, concurrency, keyRate, keyConcurrency, keyBacklog, coordinator or memory.")]
    public string? ThrottledBy { get; init; }

    public string? Consumer { get; init; }

    [Description("Number of deliveries so far; for a message awaiting redelivery, the number of failures.")]
    public int? Attempt { get; init; }

    [Description("Absent if the lease lasts as long as the consumer owns the partition.")]
    public long? LeaseMsLeft { get; init; }

    public long? RetryAt { get; init; }

    [Description(
        "For state done: when an offset reset skipped the message, if a node still has a record of the reset. Milliseconds since 1970."
    )]
    public long? SkippedAt { get; init; }

    [Description("The user who requested that reset, or the client address if authentication is disabled.")]
    public string? SkippedBy { get; init; }

    [Description("The reason why the state is unknown.")]
    public string? Detail { get; init; }

    internal bool IsQueued => State is "waiting" or "retrying" or "delayed";
}
