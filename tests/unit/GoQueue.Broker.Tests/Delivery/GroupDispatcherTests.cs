using GoQueue.Broker.Delivery.Lanes;
using GoQueue.Broker.Delivery.Operations;
using GoQueue.Broker.Delivery.Polling;
using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;

namespace GoQueue.Broker.Tests.Delivery;

public sealed class GroupDispatcherTests
{
    private static readonly TopicPartition[] Partitions =
    [
        .. Enumerable.Range(0, 3).Select(static index => new TopicPartition(new TopicId(Guid.Empty), new PartitionIndex(index))),
    ];

    private static readonly LeaseRequest Request = new(default, 0, GroupStart.Earliest, 1, 1, 1, null, "a");

    private readonly GroupDispatcher dispatcher = new(default, new WaitingGroups());

    [Fact]
    public void A_hint_wakes_only_the_oldest_poll_that_reads_the_partition()
    {
        PollTicket[] polls = [Wait(0), Wait(0, 1), Wait(1), Wait(0, 1)];

        dispatcher.Hint(Partitions[1], Ready(1));

        Assert.Equal([1], Woken(polls));
        Assert.Equal(3, dispatcher.Waiting);
    }

    [Fact]
    public void A_cancelled_poll_passes_its_hint_on()
    {
        PollTicket[] polls = [Wait(0), Wait(0), Wait(0)];
        dispatcher.Hint(Partitions[0], Ready(1));

        dispatcher.Close(polls[0]);

        Assert.Equal([0, 1], Woken(polls));
    }

    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 3)]
    public void Further_polls_wake_only_while_messages_remain(bool remain, int woken)
    {
        PollTicket[] polls = [Wait(0), Wait(0), Wait(0), Wait(0)];
        dispatcher.Hint(Partitions[0], Ready(1));

        Finish(polls[0], Next(polls[0]), remain ? Ready(2) : Empty(2));

        Assert.Equal(woken, Woken(polls).Length);
    }

    [Fact]
    public void An_empty_response_does_not_erase_a_later_hint()
    {
        PollTicket[] polls = [Wait(0), Wait(0)];
        dispatcher.Hint(Partitions[0], Ready(1));
        Visit visit = Next(polls[0]);

        dispatcher.Hint(Partitions[0], Ready(3));
        Finish(polls[0], visit, Empty(2));

        Assert.Equal([0, 1], Woken(polls));
    }

    [Fact]
    public void A_late_hint_wakes_no_poll()
    {
        PollTicket[] polls = [Wait(0)];
        dispatcher.Hint(Partitions[0], Empty(2));

        dispatcher.Hint(Partitions[0], Ready(1));

        Assert.Empty(Woken(polls));
    }

    [Fact]
    public void A_partition_is_queried_again_after_the_interval_a_leader_change_and_a_reconnect()
    {
        Wait(0, 1);
        Assert.Equal(2, dispatcher.BeginDueQueries(static _ => new LeaderEpoch(1), TimeSpan.Zero).Count);
        Assert.Empty(dispatcher.BeginDueQueries(static _ => new LeaderEpoch(1), GroupDispatcher.RecheckInterval / 2));
        Assert.Equal(2, dispatcher.BeginDueQueries(static _ => new LeaderEpoch(1), GroupDispatcher.RecheckInterval).Count);

        Assert.Single(dispatcher.BeginDueQueries(AfterElection, GroupDispatcher.RecheckInterval));
        dispatcher.Invalidate();
        Assert.Equal(2, dispatcher.BeginDueQueries(AfterElection, GroupDispatcher.RecheckInterval).Count);

        static LeaderEpoch AfterElection(TopicPartition partition) => new(partition == Partitions[0] ? 2 : 1);
    }

    private static Readiness Ready(long sequence) => Empty(sequence) with { Lanes = Readiness.BitOf(PriorityLane.Normal) };

    private static Readiness Empty(long sequence) => new(new LeaderEpoch(1), sequence, 0, IsThrottled: false);

    private static int[] Woken(PollTicket[] polls) => [.. Enumerable.Range(0, polls.Length).Where(i => polls[i].Woken!.Task.IsCompleted)];

    private PollTicket Wait(params int[] partitions)
    {
        PollTicket poll = new();
        dispatcher.Bind(poll, Array.ConvertAll(partitions, static index => Partitions[index]));
        dispatcher.Enqueue(poll, new TaskCompletionSource());
        return poll;
    }

    private Visit Next(PollTicket poll) =>
        dispatcher.Next(poll, WalkMode.ByPriority, 1, static _ => LaneShares.Of(TopicSettings.Default), TimeSpan.Zero)!.Value;

    private void Finish(PollTicket poll, Visit visit, Readiness remaining)
    {
        LeaseReply reply = new(UnixMillis.None, [new LeasedRange(Offset.Zero, 1, 1, 1)]) { Readiness = remaining };
        dispatcher.EndVisit(poll, visit, Request, reply, [], TimeSpan.Zero);
        dispatcher.Close(poll);
    }
}
