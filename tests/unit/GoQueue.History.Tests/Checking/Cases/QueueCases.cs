using GoQueue.History.Events;
using GoQueue.History.Format;
using static GoQueue.History.Tests.Checking.Case;
using static GoQueue.History.Tests.Checking.Script;

namespace GoQueue.History.Tests.Checking.Cases;

/// <summary>Queues, Q1 to Q8. The bound of the clocks is 10 ms.</summary>
internal static class QueueCases
{
    public static readonly Case[] All =
    [
        Flagged("Q1", "nowhere at the end", static h =>
            Queue(h).Send(0, "0=0-0").Send(0, "1=0-1").Receive(1, Delivered("0-0")).Ack(1, "0-0").Queue()
        ),
        Clean("Q1", "freed after its acknowledgement", static h =>
            Queue(h)
                .Topic(static topic => topic with { Cleanup = TopicCleanup.Release })
                .Send(0, "0=0-0")
                .Receive(1, Delivered("0-0"))
                .Ack(1, "0-0")
                .Queue()
                .Final("", 2)
        ),
        Flagged("Q1", "freed while it waits for a retry", static h =>
            Queue(h)
                .Topic(static topic => topic with { Cleanup = TopicCleanup.Release })
                .Send(0, "0=0-0")
                .Receive(1, Delivered("0-0"))
                .Settle(1, Operation.Nack, "0-0")
                .Queue()
                .Final("", 2)
        ),
        Flagged("Q1", "rejected, and no dead letter", static h =>
            Queue(h).Send(0, "0=0-0").Receive(1, Delivered("0-0")).Settle(1, Operation.Reject, "0-0").DeadLetters().Queue()
        ),
        Clean("Q1", "rejected after an ack that may have worked", static h =>
            Queue(h)
                .Send(0, "0=0-0")
                .Receive(1, Delivered("0-0"))
                .IsUnknown()
                .Ack(1, "0-0")
                .Receive(2, Delivered("0-0", 2, again: true))
                .Settle(2, Operation.Reject, "0-0", attempt: 2)
                .DeadLetters()
                .Queue()
        ),
        Flagged("Q1", "rejected after an ack that was refused", static h =>
            Queue(h)
                .Send(0, "0=0-0")
                .Receive(1, Delivered("0-0"))
                .Fails("LEASE_EXPIRED")
                .Ack(1, "0-0")
                .Wait(1100)
                .Receive(2, Delivered("0-0", 2, again: true))
                .Settle(2, Operation.Reject, "0-0", attempt: 2)
                .DeadLetters()
                .Queue()
        ),
        Clean("Q1", "in the queue, acked, rejected, or a dead letter", static h =>
            Queue(h)
                .Send(0, "0=0-0")
                .Send(0, "1=0-1")
                .Send(0, "2=0-2")
                .Send(0, "3=0-3")
                .Receive(1, Delivered("0-0"), Delivered("0-3"))
                .IsUnknown()
                .Ack(1, "0-0")
                .Settle(2, Operation.Reject, "0-3")
                .DeadLetters("0-2", "0-3")
                .Queue(("0-1", QueuedState.Available))
        ),
        Flagged("Q2", "handed out after its ack", static h =>
            Queue(h).Send(0, "0=0-0").Receive(1, Delivered("0-0")).Ack(1, "0-0").Receive(2, Delivered("0-0", 2))
        ),
        Clean("Q2", "the receive was called before the ack was answered", static h =>
            Queue(h)
                .Send(0, "0=0-0")
                .Receive(1, Delivered("0-0"))
                .Invoke(2, Operation.Receive, Receiving(1000))
                .Ack(1, "0-0")
                .End(2, Operation.Receive, Receiving(1000, Delivered("0-0", 2)))
        ),
        Flagged("Q3", "two consumers at once", static h =>
            Queue(h).Send(0, "0=0-0").Receive(1, Delivered("0-0")).Receive(2, Delivered("0-0", 2))
        ),
        Shown("Q3", "the lease was lost with its leader", static h =>
            Forgetful(h).Send(0, "0=0-0").Receive(1, Delivered("0-0")).Receive(2, Delivered("0-0", 2)).Leader("2", 1)
        ),
        Flagged("Q3", "there was a fault, and no other leader", static h =>
            Forgetful(h)
                .Send(0, "0=0-0")
                .Receive(1, Delivered("0-0"))
                .Fault(1, FaultEdge.Begin)
                .Fault(1, FaultEdge.End)
                .Receive(2, Delivered("0-0", 2))
                .Leader("1", 0)
        ),
        Flagged("Q3", "a leader change does not excuse a lost durable lease", static h =>
            Forgetful(h)
                .Topic(static topic => topic with { HasDurableLeases = true })
                .Send(0, "0=0-0")
                .Receive(1, Delivered("0-0"))
                .Receive(2, Delivered("0-0", 2))
                .Leader("2", 1)
        ),
        Flagged("Q12", "delivered after a purge", static h => Queue(h).Send(0, "0=0-0").Purge(2).Receive(1, Delivered("0-0"))),
        Flagged("Q12", "a delayed message", static h => Queue(h).Schedule(0, "0=0-0", 0).Purge(2).Receive(1, Delivered("0-0"))),
        Clean("Q12", "published after the purge", static h => Queue(h).Purge(2).Send(0, "0=0-0").Receive(1, Delivered("0-0"))),
        Clean("Q12", "another group was purged", static h => Queue(h).Send(0, "0=0-0").Purge(2, "other").Receive(1, Delivered("0-0"))),
        Clean("Q12", "the outcome is unknown", static h => Queue(h).Send(0, "0=0-0").IsUnknown().Purge(2).Receive(1, Delivered("0-0"))),
        Flagged("Q13", "another key", static h => Limited(h, new() { MatchingKeys = ["b"] }).Receive(1, Delivered("0-0"))),
        Clean("Q13", "a matching key", static h => Limited(h, new() { MatchingKeys = ["a"] }).Receive(1, Delivered("0-0"))),
        Flagged("Q1", "a matching message is skipped", static h => Limited(h, new() { MatchingKeys = ["a"] }).Queue()),
        Clean("Q1", "filtered", static h => Limited(h, new() { MatchingKeys = ["c"] }).Queue()),
        Flagged("Q14", "concurrency", static h =>
            Limited(h, new() { Concurrency = 1 }).Receive(1, Delivered("0-0")).Receive(2, Delivered("0-2"))
        ),
        Clean("Q14", "a freed slot", static h =>
            Limited(h, new() { Concurrency = 1 }).Receive(1, Delivered("0-0")).Ack(1, "0-0").Receive(2, Delivered("0-2"))
        ),
        Flagged("Q14", "key concurrency", static h =>
            Limited(h, new() { KeyConcurrency = 1 }).Receive(1, Delivered("0-0"), Delivered("0-1"))
        ),
        Flagged("Q14", "key rate", static h => Limited(h, new() { KeyRatePerSecond = 1 }).Receive(1, Delivered("0-0"), Delivered("0-1"))),
        Clean("Q14", "different keys", static h =>
            Limited(h, new() { KeyConcurrency = 1, KeyRatePerSecond = 1 }).Receive(1, Delivered("0-0"), Delivered("0-2"))
        ),
        Flagged("Q14", "rate", static h =>
            Limited(h, new() { RatePerSecond = 1 }).Receive(1, Delivered("0-0"), Delivered("0-1"), Delivered("0-2"), Delivered("0-3"))
        ),
        Clean("Q14", "paced", static h =>
            Limited(h, new() { RatePerSecond = 1, KeyRatePerSecond = 1 })
                .Receive(1, Delivered("0-0"))
                .Wait(1000)
                .Receive(1, Delivered("0-1"))
        ),
        Flagged("Q15", "an empty poll", static h => OneJob(h).Wait(200).Receive(1)),
        Flagged("Q15", "after a lease", static h => OneJob(h).Receive(1, Delivered("0-0")).Wait(1200).Receive(2)),
        Clean("Q15", "within the time limit", static h => OneJob(h).Receive(1)),
        Clean("Q15", "leased", static h => OneJob(h).Receive(1, Delivered("0-0")).Wait(200).Receive(2)),
        Clean("Q15", "a lost response", static h => OneJob(h).IsUnknown().Receive(1).Wait(200).Receive(2)),
        Flagged("Q16", "never delivered", static h => OneJob(h).Receive(1).DeadLetters("0-0")),
        Clean("Q16", "delivered", static h => OneJob(h).Receive(1, Delivered("0-0")).DeadLetters("0-0")),
        Clean("Q16", "a lost response", static h => OneJob(h).IsUnknown().Receive(1).DeadLetters("0-0")),
        Flagged("Q17", "delivered after a cancellation", static h => Queue(h).Send(0, "0=0-0").CancelJob(2).Receive(1, Delivered("0-0"))),
        Clean("Q17", "cancelled while it runs", static h => Queue(h).Send(0, "0=0-0").Receive(1, Delivered("0-0")).CancelJob(2).Queue()),
        Clean("Q17", "cancelled for another group", static h =>
            Queue(h).Send(0, "0=0-0").CancelJob(2, "other").Receive(1, Delivered("0-0"))
        ),
        Clean("Q17", "the outcome is unknown", static h => Queue(h).Send(0, "0=0-0").IsUnknown().CancelJob(2).Receive(1, Delivered("0-0"))),
        Clean("Q1", "cancelled", static h => Queue(h).Send(0, "0=0-0").CancelJob(2).Queue()),
        Clean("Q1", "purged", static h => Queue(h).Send(0, "0=0-0").Purge(2).Queue()),
        Flagged("Q1", "published after a purge", static h => Queue(h).Purge(2).Send(0, "0=0-0").Queue()),
        Flagged("Q3", "the leader changed before", static h =>
            Forgetful(h).Leader("2", 1).Wait(200).Send(0, "0=0-0").Receive(1, Delivered("0-0")).Receive(2, Delivered("0-0", 2))
        ),
        Clean("Q3", "the first lease had ended", static h =>
            Queue(h).Send(0, "0=0-0").Receive(1, 100, Delivered("0-0")).Wait(200).Receive(2, Delivered("0-0", 2))
        ),
        Clean("Q3", "the first holder gave it back", static h =>
            Queue(h).Send(0, "0=0-0").Receive(1, Delivered("0-0")).Settle(1, Operation.Nack, "0-0").Receive(2, Delivered("0-0", 2))
        ),
        Flagged("Q4", "an ack with an expired receipt", static h =>
            Queue(h).Send(0, "0=0-0").Receive(1, 100, Delivered("0-0")).Wait(500).Ack(1, "0-0")
        ),
        Flagged("Q4", "an ack with a replaced receipt", static h =>
            Queue(h).Send(0, "0=0-0").Receive(1, 100, Delivered("0-0")).Wait(100).Receive(2, 1000, Delivered("0-0", 2)).Ack(1, "0-0")
        ),
        Clean("Q4", "a standard SQS queue accepts a replaced receipt", static h =>
            Sqs(h).Send(0, "0=0-0").Receive(1, 100, Delivered("0-0")).Wait(500).Receive(2, Delivered("0-0", 2)).Ack(1, "0-0")
        ),
        Flagged("Q4", "an SQS FIFO queue accepts an expired receipt", static h =>
            Fifo(Sqs(h)).Send(0, "0=0-0").Receive(1, 100, Delivered("0-0")).Wait(500).Ack(1, "0-0")
        ),
        Clean("Q4", "an SQS FIFO queue deletes a deleted message", static h =>
            Fifo(Sqs(h)).Send(0, "0=0-0").Receive(1, 100, Delivered("0-0")).Ack(1, "0-0").Wait(500).Ack(1, "0-0")
        ),
        Flagged("Q2", "an SQS queue delivers after a late delete", static h =>
            Sqs(h).Send(0, "0=0-0").Receive(1, 100, Delivered("0-0")).Wait(500).Ack(1, "0-0").Receive(2, Delivered("0-0", 2))
        ),
        Flagged("Q3", "a late SQS receipt was used before the lease that has ended early", static h =>
            Sqs(h)
                .Send(0, "0=0-0")
                .Receive(1, 100, Delivered("0-0"))
                .Wait(500)
                .Settle(1, Operation.Extend, "0-0", lease: 0)
                .Receive(2, Delivered("0-0", 2))
                .Receive(3, Delivered("0-0", 3))
        ),
        Clean("Q3", "a late SQS receipt ends the lease of another consumer", static h =>
            Sqs(h)
                .Send(0, "0=0-0")
                .Receive(1, 100, Delivered("0-0"))
                .Wait(500)
                .Receive(2, Delivered("0-0", 2))
                .Settle(1, Operation.Extend, "0-0", lease: 0)
                .Receive(3, Delivered("0-0", 3))
        ),
        Flagged("Q3", "an SQS extension is lost with its leader", static h =>
            ExtendedSqsLease(h, after: 0).Leader("2", 1).Wait(500).Receive(2, Delivered("0-0", 2))
        ),
        Clean("Q3", "an SQS extension has ended", static h => ExtendedSqsLease(h, after: 0).Wait(1000).Receive(2, Delivered("0-0", 2))),
        Clean("Q3", "an SQS extension was late", static h => ExtendedSqsLease(h, after: 200).Receive(2, Delivered("0-0", 2))),
        Clean("Q3", "an SQS extension was released", static h =>
            ExtendedSqsLease(h, after: 0).Settle(1, Operation.Extend, "0-0", lease: 0).Receive(2, Delivered("0-0", 2))
        ),
        Flagged("L1", "an SQS send is in no partition", static h => SqsSend(h).Final("", 0).Final("", 0, partition: 1)),
        Flagged("L1", "an SQS send was delivered and then lost", static h => SqsSend(h).Receive(1, Delivered("0-0")).Final("", 0)),
        Clean("L1", "retention may have removed an SQS send", static h => SqsSend(h).Final("", 0).Final("", 1, partition: 1, start: 1)),
        Flagged("Q1", "an SQS send is stored and never delivered", static h => SqsSend(h).Queue().Final("0=0-0", 1)),
        Clean("Q1", "an SQS send is deleted", static h => SqsSend(h).Receive(1, Delivered("0-0")).Ack(1, "0-0").Queue().Final("0=0-0", 1)),
        Clean("Q4", "it was refused", static h =>
            Queue(h).Send(0, "0=0-0").Receive(1, 100, Delivered("0-0")).Wait(500).Fails("EXPIRED").Ack(1, "0-0")
        ),
        Clean("Q4", "it had been extended, nobody knows when", static h =>
            Queue(h)
                .Send(0, "0=0-0")
                .Receive(1, 100, Delivered("0-0"))
                .IsUnknown()
                .Settle(2, Operation.Extend, "0-0", lease: 1000)
                .Wait(1500)
                .Ack(1, "0-0")
        ),
        Flagged("Q4", "an extension that was refused", static h =>
            Queue(h)
                .Send(0, "0=0-0")
                .Receive(1, 100, Delivered("0-0"))
                .Fails()
                .Settle(1, Operation.Extend, "0-0", lease: 1000)
                .Wait(500)
                .Ack(1, "0-0")
        ),
        Clean("Q4", "it had been extended", static h =>
            Queue(h)
                .Send(0, "0=0-0")
                .Receive(1, 100, Delivered("0-0"))
                .Wait(50)
                .Settle(1, Operation.Extend, "0-0", lease: 1000)
                .Wait(500)
                .Ack(1, "0-0")
        ),
        Flagged("Q5", "counted too low", static h =>
            Queue(h).Send(0, "0=0-0").Receive(1, 100, Delivered("0-0")).Wait(200).Receive(2, Delivered("0-0", 1, "other", again: true))
        ),
        Flagged("Q5", "more often than allowed", static h =>
            Queue(h)
                .Topic(static topic => topic with { MaxDeliveries = 1 })
                .Send(0, "0=0-0")
                .Receive(1, 100, Delivered("0-0"))
                .Wait(200)
                .Receive(2, Delivered("0-0", 2))
        ),
        Flagged("Q5", "acked and a dead letter", static h =>
            Queue(h).Send(0, "0=0-0").Receive(1, Delivered("0-0")).Ack(1, "0-0").DeadLetters("0-0")
        ),
        Shown("Q5", "the count was lost with its leader", static h =>
            Forgetful(h)
                .Send(0, "0=0-0")
                .Receive(1, 100, Delivered("0-0"))
                .Wait(200)
                .Receive(2, Delivered("0-0", 1, "other", again: true))
                .Leader("2", 1)
        ),
        Shown("Q5", "the leader before handed it out first, and that answer came late", static h =>
            Forgetful(h)
                .Send(0, "0=0-0")
                .Invoke(3, Operation.Receive, Receiving(100))
                .Wait(50)
                .Leader("2", 1)
                .Wait(200)
                .Receive(1, 100, Delivered("0-0"))
                .Wait(200)
                .End(3, Operation.Receive, Receiving(100, Delivered("0-0", 1, "first")))
                .Receive(2, Delivered("0-0", 2, "third", again: true))
        ),
        Shown("Q5", "acked and a dead letter, where that may be", static h =>
            Queue(h)
                .Configure(static run => run with { AreDeadLettersExactlyOnce = false })
                .Send(0, "0=0-0")
                .Receive(1, Delivered("0-0"))
                .Ack(1, "0-0")
                .DeadLetters("0-0")
        ),
        Clean("Q5", "counted higher than was seen: an answer was lost", static h =>
            Queue(h).Send(0, "0=0-0").Receive(1, Delivered("0-0", 3)).Ack(1, "0-0", 3).DeadLetters()
        ),
        Flagged("Q6", "not marked", static h =>
            Queue(h)
                .Send(0, "0=0-0")
                .Receive(1, 100, Delivered("0-0"))
                .Wait(200)
                .Do(2, Operation.Receive, Receiving(100, Delivered("0-0", 2) with { IsRedelivered = false }))
        ),
        Shown("Q6", "its leader had not heard of the first", static h =>
            Forgetful(h)
                .Send(0, "0=0-0")
                .Receive(1, 100, Delivered("0-0"))
                .Wait(200)
                .Do(2, Operation.Receive, Receiving(100, Delivered("0-0", 2) with { IsRedelivered = false }))
                .Leader("2", 1)
        ),
        Clean("Q6", "marked", static h =>
            Queue(h).Send(0, "0=0-0").Receive(1, 100, Delivered("0-0")).Wait(200).Receive(2, 100, Delivered("0-0", 2))
        ),
        Flagged("Q7", "the second of a key before the first is settled", static h =>
            Fifo(h).Send(0, "0=0-0:k").Send(0, "1=0-1:k").Receive(1, Delivered("0-0")).Receive(2, Delivered("0-1"))
        ),
        Flagged("Q7", "turned round in one answer", static h =>
            Fifo(h).Send(0, "0=0-0:k").Send(0, "1=0-1:k").Receive(1, Delivered("0-1"), Delivered("0-0"))
        ),
        Clean("Q7", "after the first was acked, together, or of another key", static h =>
            Fifo(h)
                .Send(0, "0=0-0:k")
                .Send(0, "1=0-1:k")
                .Send(0, "2=0-2:k")
                .Send(0, "3=0-3:j")
                .Receive(1, Delivered("0-0"))
                .Receive(2, Delivered("0-3"))
                .Ack(1, "0-0")
                .Receive(2, Delivered("0-1"), Delivered("0-2"))
        ),
        Clean("Q7", "the first became a dead letter", static h =>
            Fifo(h)
                .Send(0, "0=0-0:k")
                .Send(0, "1=0-1:k")
                .Receive(1, 100, Delivered("0-0"))
                .Wait(500)
                .Receive(2, Delivered("0-1"))
                .DeadLetters("0-0")
        ),
        Clean("Q7", "its topic was deleted, and nobody knows whether the first became one", static h =>
            Fifo(h)
                .Send(0, "0=0-0:k")
                .Send(0, "1=0-1:k")
                .Receive(1, 100, Delivered("0-0"))
                .Wait(500)
                .Receive(2, Delivered("0-1"))
                .Topic(3, Operation.Delete, "t")
        ),
        Flagged("Q8", "its lease ended, and nobody gets it", static h =>
            Queue(h).Send(0, "0=0-0").Receive(1, 100, Delivered("0-0")).Wait(1000).Receive(2).Queue(("0-0", QueuedState.Acquired))
        ),
        Flagged("Q8", "messages are left, and nobody gets them", static h => Queue(h)
                .Send(0, "0=0-0")
                .Receive(1)
                .See(
                    Operation.QueueState,
                    new QueueStateValue
                    {
                        Topic = "t",
                        Group = "g",
                        Messages = [new QueuedMessage(Id("0-0"), QueuedState.Available, 0)],
                        Stuck = 1,
                    }
                )),
        Clean("Q8", "its lease has not ended for long", static h =>
            Queue(h).Send(0, "0=0-0").Receive(1, 100, Delivered("0-0")).Wait(150).Receive(2).Queue(("0-0", QueuedState.Acquired))
        ),
        Flagged("Q11", "a copy for another group", static h => Queue(h).Send(0, "0=0-0").Receive(1, 100, Redriven(5)).DeadLetters()),
        Flagged("Q11", "two copies", static h => Queue(h).Send(0, "0=0-0").Receive(1, 100, Redriven(5), Redriven(6)).DeadLetters("0-0")),
        Flagged("Q11", "no copy", static h => Queue(h)
                .Send(0, "0=0-0")
                .See(
                    Operation.DeadLetters,
                    new DeadLettersValue
                    {
                        Topic = "t",
                        Group = "g",
                        Messages = [Id("0-0")],
                        AreRedriven = true,
                    }
                )),
        Clean("Q11", "one copy that is redelivered", static h =>
            Queue(h).Send(0, "0=0-0").Receive(1, 100, Redriven(5)).Wait(200).Receive(1, 100, Redriven(5)).DeadLetters("0-0")
        ),
        Flagged("Q9", "delivered with another priority", static h =>
            Lanes(h).Publish(0, "high", "0=0-0").Receive(1, Delivered("0-0") with { Priority = "normal" })
        ),
        Flagged("Q9", "returned, and behind later ones", static h =>
            Many(Lanes(h).Publish(0, "high", "0=0-0").Receive(1, Delivered("0-0")).Return(1, "0-0").Wait(20), "high", 25)
        ),
        Clean("Q9", "returned, and behind more urgent ones", static h =>
            Many(Lanes(h).Publish(0, "high", "0=0-0").Receive(1, Delivered("0-0")).Return(1, "0-0").Wait(20), "critical", 25)
        ),
        Clean("Q9", "returned for a time that is not over", static h =>
            Many(Lanes(h).Publish(0, "high", "0=0-0").Receive(1, Delivered("0-0")).Return(1, "0-0", delay: 10_000), "high", 25)
        ),
        Clean("Q9", "somebody may have it", static h => Many(Lanes(h).Publish(0, "high", "0=0-0").IsUnknown().Receive(3), "high", 25)),
        Clean("Q9", "given up after answers that nobody got", static h =>
            Many(
                Lanes(h)
                    .Topic(static topic => topic with { MaxDeliveries = 2 })
                    .Publish(0, "high", "0=0-0")
                    .Fails()
                    .Receive(3, 10)
                    .Wait(50)
                    .Fails()
                    .Receive(3, 10)
                    .Wait(50),
                "high",
                25
            )
        ),
        Flagged("Q9", "one answer was lost, and it came back", static h =>
            Many(
                Lanes(h)
                    .Topic(static topic => topic with { MaxDeliveries = 2 })
                    .Publish(0, "high", "0=0-0")
                    .Fails()
                    .Receive(3, 10)
                    .Wait(50),
                "high",
                25
            )
        ),
        Flagged("Q10", "nothing of a priority for long", static h => Many(Lanes(h).Publish(0, "low", "0=0-0"), "high", 60)),
        Shown("Q10", "the leader changed meanwhile", static h =>
            Many(Lanes(h).Leader("1", 0).Publish(0, "low", "0=0-0").Leader("2", 1), "high", 40)
        ),
        Clean("Q10", "one in time", static h =>
            Many(
                Many(Lanes(h).Publish(0, "low", "0=0-0").Publish(0, "low", "1=0-1"), "high", 20).Receive(1, Delivered("0-0")),
                "high",
                25,
                100
            )
        ),
        Clean("Q8", "nobody asked", static h =>
            Queue(h).Send(0, "0=0-0").Receive(1, 100, Delivered("0-0")).Wait(1000).Queue(("0-0", QueuedState.Available))
        ),
    ];

    private static Script Lanes(Script script) =>
        Queue(script)
            .Topic(static topic => topic with { HasPriorities = true })
            .Configure(static run => run with { StarvationBoundMillis = 120, ObservationBoundMillis = 10 });

    private static Script Limited(Script script, QueuePolicy policy) =>
        Queue(script).Topic(topic => topic with { Policy = policy }).Send(0, "0=0-0:a 1=0-1:a 2=0-2:b 3=0-3:b");

    private static Script OneJob(Script script) =>
        Queue(script).Topic(static topic => topic with { Policy = new() { MaxAttempts = 1 } }).Send(0, "0=0-0");

    private static Script Queue(Script script) => script.Topic(static topic => topic with { Queues = ["g"] });

    /// <summary>Messages of a priority, each sent and handed out: four milliseconds.</summary>
    private static Script Many(Script script, string priority, int count, int first = 10)
    {
        for (int i = first; i < first + count; i++)
        {
            script.Publish(0, priority, $"{i}=0-{i}").Receive(1, Delivered($"0-{i}"));
        }

        return script;
    }

    /// <summary>What leaders know of deliveries ends with them; another one is seen within 100 ms.</summary>
    private static Script Forgetful(Script script) =>
        Queue(script).Configure(static run => run with { DoLeasesSurviveFaults = false, ObservationBoundMillis = 100 });

    private static Script Fifo(Script script) => Queue(script).Topic(static topic => topic with { HasOrderedKeys = true });

    private static Script Sqs(Script script) =>
        Forgetful(script).Topic(static topic => topic with { IsSqsQueue = true, HasDurableLeases = true });

    /// <summary>A send to a standard queue, whose response has neither a partition nor an offset.</summary>
    private static Script SqsSend(Script script)
    {
        SendValue send = Sending("0-0") with { Partition = null };
        return Sqs(script).Invoke(0, Operation.Send, send).End(0, Operation.Send, send);
    }

    /// <summary>A lease of 100 ms that is extended to one second after the given time.</summary>
    private static Script ExtendedSqsLease(Script script, int after) =>
        Sqs(script).Send(0, "0=0-0").Receive(1, 100, Delivered("0-0")).Wait(after).Settle(1, Operation.Extend, "0-0", lease: 1000);

    private static Delivery Redriven(long offset) => Delivered("0-0") with { Offset = offset, IsRedriven = true };
}
