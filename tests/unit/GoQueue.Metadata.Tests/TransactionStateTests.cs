using GoQueue.Core;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Transactions;
using static GoQueue.Metadata.Tests.Sample;

namespace GoQueue.Metadata.Tests;

public sealed class TransactionStateTests
{
    private static readonly TopicPartition P0 = new(Id(1), new(0));
    private static readonly TopicPartition P1 = new(Id(1), new(1));

    private readonly MetadataState state = new();
    private long position;

    [Fact]
    public void A_transaction_is_found_by_both_ids_from_its_begin_to_its_end()
    {
        TransactionImage begun = Begin("billing-1");
        Assert.Equal((TransactionState.Ongoing, Txn(0, 0), Created), (begun.State, begun.Current, begun.StartedAt));

        Ok(new TransactionChange.Register(begun.Current, [P1]));
        TransactionImage open = Ok(new TransactionChange.Register(begun.Current, [P0, P1]));
        Assert.Equal([P0, P1], open.Partitions);
        Assert.True(state.Image.Transactions.TryGet(new ProducerId(0), out TransactionImage? found));
        Assert.Same(open, found);
        Assert.Equal([open], state.Image.Transactions.Open);

        TransactionImage decided = Ok(new TransactionChange.End(begun.Current, TransactionEnd.Committed));
        Assert.Equal((TransactionState.Committing, (short)1, 2), (decided.State, decided.Epoch, decided.Partitions.Count));
        TransactionImage done = Ok(new TransactionChange.Complete(Txn(0, 1)));
        Assert.Equal((TransactionState.Empty, Txn(0, 1), 0), (done.State, done.Current, done.Partitions.Count));
        Assert.Equal((0, 1), (state.Image.Transactions.OpenCount, state.Image.Transactions.Count));
    }

    [Fact]
    public void The_same_end_is_fine_again_and_the_other_end_is_refused()
    {
        TransactionId first = Open("a", P0);
        Ok(new TransactionChange.End(first, TransactionEnd.Committed));
        Ok(new TransactionChange.End(first, TransactionEnd.Committed));
        Refused(ErrorCode.TransactionEnded, new TransactionChange.End(first, TransactionEnd.Aborted));
        Refused(ErrorCode.TransactionEnded, new TransactionChange.Register(first, [P1]));
        Ok(new TransactionChange.Complete(Txn(0, 1)));
        MetadataImage before = state.Image;
        Ok(new TransactionChange.End(first, TransactionEnd.Committed));
        Assert.Same(before, state.Image);

        TransactionId second = Txn(0, 1);
        Ok(new TransactionChange.Register(second, [P0]));
        Ok(new TransactionChange.End(second, TransactionEnd.TimedOut));
        Ok(new TransactionChange.End(second, TransactionEnd.Aborted));
        Refused(ErrorCode.TransactionEnded, new TransactionChange.End(second, TransactionEnd.Committed));
        Refused(ErrorCode.InvalidProducerEpoch, new TransactionChange.End(first, TransactionEnd.Committed));
    }

    [Fact]
    public void Nothing_joins_the_next_transaction_before_the_last_is_ended_everywhere()
    {
        TransactionId first = Open("a", P0);
        Ok(new TransactionChange.End(first, TransactionEnd.Aborted));

        Refused(ErrorCode.ConcurrentTransactions, new TransactionChange.Register(Txn(0, 1), [P0]));
        Refused(ErrorCode.ConcurrentTransactions, new TransactionChange.End(Txn(0, 1), TransactionEnd.Committed));
        Refused(ErrorCode.ConcurrentTransactions, new TransactionChange.Begin("a", 1000, true, string.Empty));
        Refused(ErrorCode.PreconditionFailed, new TransactionChange.Complete(Txn(0, 2)));
        Ok(new TransactionChange.Complete(Txn(0, 1)));
        Refused(ErrorCode.PreconditionFailed, new TransactionChange.Complete(Txn(0, 1)));
        Ok(new TransactionChange.Register(Txn(0, 1), [P0]));
    }

    /// <summary>T4: whatever a leader takes without asking gets its marker, because the partitions stay until the next end.</summary>
    [Fact]
    public void A_client_that_goes_on_writes_to_the_same_partitions_without_asking()
    {
        TransactionId first = Open("a", P0);
        TransactionImage ending = Ok(new TransactionChange.End(first, TransactionEnd.Committed) { KeepsPartitions = true });
        Assert.True(ending.MayWrite(Txn(0, 1), P0));
        TransactionImage ready = Ok(new TransactionChange.Complete(Txn(0, 1)));
        Assert.Equal(
            (TransactionState.Ready, false, true, false),
            (ready.State, ready.IsOpen, ready.MayWrite(Txn(0, 1), P0), ready.MayWrite(Txn(0, 1), P1))
        );
        Assert.Equal([ready], state.Image.Transactions.Ready);
        Assert.Equal(0, state.Image.Transactions.OpenCount);
        Refused(ErrorCode.ConcurrentTransactions, new TransactionChange.Begin("a", 1000, true, string.Empty));
        Refused(ErrorCode.PreconditionFailed, new TransactionChange.Expire(Txn(0, 1)));

        // nobody had said that it began
        TransactionImage ended = Ok(new TransactionChange.End(Txn(0, 1), TransactionEnd.Committed) { KeepsPartitions = true });
        Assert.Equal((TransactionState.Committing, Created), (ended.State, ended.StartedAt));
        Assert.Equal([P0], ended.Partitions);
        Ok(new TransactionChange.Complete(Txn(0, 2)));
        TransactionImage begun = Ok(new TransactionChange.Register(Txn(0, 2), [P0]));
        Assert.Equal((TransactionState.Ongoing, Created), (begun.State, begun.StartedAt));
        Ok(new TransactionChange.End(Txn(0, 2), TransactionEnd.TimedOut));
        Assert.Equal(TransactionState.Empty, Ok(new TransactionChange.Complete(Txn(0, 3))).State);
    }

    [Fact]
    public void Who_begins_with_the_same_id_fences_who_had_it()
    {
        TransactionId old = Begin("a").Current;
        TransactionId unwritten = Begin("a").Current;
        Assert.Equal(Txn(0, 1), unwritten);
        Refused(ErrorCode.InvalidProducerEpoch, new TransactionChange.Register(old, [P0]));

        Ok(new TransactionChange.Register(unwritten, [P0]));
        Refused(ErrorCode.ConcurrentTransactions, new TransactionChange.Begin("a", 1000, true, string.Empty));
        Ok(new TransactionChange.End(unwritten, TransactionEnd.Replaced));
        Ok(new TransactionChange.Complete(Txn(0, 2)));
        Assert.Equal(Txn(0, 3), Begin("a").Current);
        Refused(ErrorCode.InvalidProducerEpoch, new TransactionChange.End(unwritten, TransactionEnd.Aborted));
        Refused(ErrorCode.UnknownTransaction, new TransactionChange.Register(Txn(0, 4), [P0]));
        Refused(ErrorCode.UnknownTransaction, new TransactionChange.Register(Txn(77, 0), [P0]));
    }

    /// <summary>T3: the last epoch fences the last transaction of a producer id, and the next has another.</summary>
    [Fact]
    public void A_producer_id_without_epochs_is_followed_by_another()
    {
        Begin("a");
        Begin("b");
        for (int epoch = 0; epoch < TransactionImage.LastEpoch - 1; epoch++)
        {
            Ok(new TransactionChange.End(Txn(0, (short)epoch), TransactionEnd.Committed));
        }

        TransactionId last = Txn(0, TransactionImage.LastEpoch - 1);
        Ok(new TransactionChange.Register(last, [P0]));
        TransactionImage ending = Ok(new TransactionChange.End(last, TransactionEnd.Committed));
        Assert.Equal((new ProducerId(0), TransactionImage.LastEpoch, Txn(2, 0)), (ending.ProducerId, ending.Epoch, ending.Current));
        Refused(ErrorCode.ConcurrentTransactions, new TransactionChange.Register(Txn(2, 0), [P0]));
        Assert.Equal(Txn(2, 0), Ok(new TransactionChange.End(last, TransactionEnd.Committed)).Current);
        Assert.Equal(Txn(2, 0), Ok(new TransactionChange.Complete(Txn(0, TransactionImage.LastEpoch))).Current);
        Ok(new TransactionChange.Register(Txn(2, 0), [P0]));
        Assert.False(state.Image.Transactions.TryGet(new ProducerId(0), out _));
        Assert.Equal(new ProducerId(3), state.Image.NextProducerId);
    }

    [Fact]
    public void An_idle_id_expires_and_a_used_one_does_not()
    {
        TransactionId open = Open("open", P0);
        TransactionId idle = Ok(new TransactionChange.End(Begin("idle").Current, TransactionEnd.Aborted)).Current;

        Refused(ErrorCode.PreconditionFailed, new TransactionChange.Expire(open));
        Refused(ErrorCode.PreconditionFailed, new TransactionChange.Expire(Txn(idle.Producer.Value, 0)));
        Ok(new TransactionChange.Expire(idle));

        Assert.False(state.Image.Transactions.TryGet("idle", out _));
        Assert.Equal(["open"], state.Image.Transactions.All.Select(transaction => transaction.Name));
    }

    [Fact]
    [Trait("Speed", "Slow")]
    public void A_full_table_gives_the_place_of_the_longest_idle_id_away_and_never_that_of_an_open_one()
    {
        TransactionId open = Open("open", P0);
        for (int i = 1; i < TransactionRegistry.MaxCount; i += 1000)
        {
            int count = Math.Min(1000, TransactionRegistry.MaxCount - i);
            Apply([.. Enumerable.Range(i, count).Select(number => new TransactionChange.Begin($"t{number}", 1000, false, string.Empty))]);
        }

        Assert.Equal(TransactionRegistry.MaxCount, state.Image.Transactions.Count);
        Begin("one more");

        Assert.Equal(TransactionRegistry.MaxCount, state.Image.Transactions.Count);
        Assert.False(state.Image.Transactions.TryGet("t1", out _));
        Assert.True(state.Image.Transactions.TryGet("t2", out _));
        Ok(new TransactionChange.End(open, TransactionEnd.Committed));
    }

    /// <summary>
    /// ADR 0043: a client that does not know of new epochs means the open transaction, as long as it has ended each before.
    /// </summary>
    [Fact]
    public void A_kept_identity_names_the_next_transaction_until_others_end_one()
    {
        TransactionId client = Ok(new TransactionChange.Begin("a", 60_000, false, string.Empty)).Current;
        Ok(new TransactionChange.Register(client, []) { Opens = true });
        Refused(ErrorCode.PreconditionFailed, new TransactionChange.Register(client, [P0]) { Opens = true });
        TransactionImage next = Ok(new TransactionChange.End(client, TransactionEnd.Committed) { KeepsIdentity = true });
        Assert.Equal((Txn(0, 1), Txn(0, 1), KeptIdentity.Valid), (next.Current, next.Resolve(client), next.KeptAs));

        Ok(new TransactionChange.Register(next.Current, [P0]) { Opens = true });
        TransactionImage ending = Ok(new TransactionChange.End(next.Current, TransactionEnd.Aborted) { KeepsIdentity = true });
        Assert.Equal(Txn(0, 2), ending.Resolve(client));
        Ok(new TransactionChange.Complete(Txn(0, 2)));

        Ok(new TransactionChange.Register(Txn(0, 2), [P0]) { Opens = true });
        TransactionImage over = Ok(new TransactionChange.End(Txn(0, 2), TransactionEnd.TimedOut));
        Assert.Equal((client, KeptIdentity.Over), (over.Resolve(client), over.KeptAs));
        Ok(new TransactionChange.Complete(Txn(0, 3)));
        Refused(ErrorCode.PreconditionFailed, new TransactionChange.Register(Txn(0, 3), [P0]) { Opens = true });
    }

    [Fact]
    public void An_identity_is_exchanged_by_who_began_last_and_by_nobody_else()
    {
        TransactionId old = Begin("a").Current;
        TransactionId client = Begin("a").Current;
        Refused(ErrorCode.InvalidProducerEpoch, Exchange(old));
        TransactionId second = Ok(Exchange(client)).Current;
        TransactionId third = Ok(Exchange(client)).Current; // the answer was lost
        Refused(ErrorCode.InvalidProducerEpoch, Exchange(second));

        Ok(new TransactionChange.Register(third, [P0]) { Opens = true });
        Refused(ErrorCode.InvalidProducerEpoch, Exchange(client)); // a late copy, when the client has gone on

        static TransactionChange.Begin Exchange(TransactionId known) => new("a", 60_000, false, string.Empty) { Exchanges = known };
    }

    /// <summary>Random changes keep the indexes right, and what a snapshot gives back goes on alike.</summary>
    [Fact]
    public void Random_changes_leave_a_state_that_can_be_restored()
    {
        Random random = new(14);
        string[] names = ["a", "b", "c", "d", "e"];
        MetadataState restored = new();
        for (int i = 0; i < 3000; i++)
        {
            AlterTransactionsCommand command = new(
                [.. Enumerable.Range(0, random.Next(1, 4)).Select(_ => Draw(random, names))],
                new UnixMillis(Created.Value + i)
            );
            state.Apply(command, i);
            restored.Apply(command, i);
            if (i % 100 == 0)
            {
                restored = MetadataState.ReadSnapshot(restored.Snapshot()).Value;
                Assert.Equal(state.Digest, restored.Digest);
                Assert.Equal(state.Image.Transactions.All.Where(each => each.IsOpen), state.Image.Transactions.Open);
                Assert.Equal(
                    state
                        .Image.Transactions.All.Where(each => each.State == TransactionState.Empty)
                        .OrderBy(each => (each.Version, each.ProducerId)),
                    state.Image.Transactions.Idle
                );
                Assert.All(state.Image.Transactions.All, each =>
                    Assert.True(state.Image.Transactions.TryGet(each.ProducerId, out TransactionImage? same) && same == each)
                );
            }
        }

        Assert.InRange(state.Image.Transactions.All.Max(each => each.Epoch), 5, short.MaxValue);
    }

    private TransactionChange Draw(Random random, string[] names)
    {
        string name = names[random.Next(names.Length)];
        if (!state.Image.Transactions.TryGet(name, out TransactionImage? known) || random.Next(10) == 0)
        {
            return new TransactionChange.Begin(name, random.Next(1000, 2000), random.Next(2) == 0, string.Empty)
            {
                Exchanges = known is not null && random.Next(2) == 0 ? known.Current : TransactionId.None,
            };
        }

        TransactionId id =
            random.Next(10) == 0
                ? known.Ended.IsNone
                    ? known.Current
                    : known.Ended
                : known.Current;
        return random.Next(9) switch
        {
            < 3 => new TransactionChange.Register(id, random.Next(2) == 0 ? [P0] : [P0, P1]),
            < 5 => random.Next(1, 7) is var how && how <= 2
                ? new TransactionChange.End(id, (TransactionEnd)how)
                {
                    KeepsPartitions = random.Next(2) == 0,
                    KeepsIdentity = random.Next(2) == 0,
                }
                : new TransactionChange.End(id, (TransactionEnd)how),
            < 8 when known.Epoch > 0 => new TransactionChange.Complete(new(known.ProducerId, known.Epoch)),
            _ => new TransactionChange.Expire(id),
        };
    }

    private TransactionImage Begin(string name) => Ok(new TransactionChange.Begin(name, 60_000, true, string.Empty));

    private TransactionId Open(string name, TopicPartition partition) =>
        Ok(new TransactionChange.Register(Begin(name).Current, [partition])).Current;

    private TransactionImage Ok(TransactionChange change)
    {
        Result<TransactionImage> result = Apply(change).Single();
        Assert.True(result.IsOk, result.Error.ToString());
        return result.Value;
    }

    private void Refused(ErrorCode code, TransactionChange change)
    {
        MetadataImage before = state.Image;
        Assert.Equal(code, Apply(change).Single().Error.Code);
        Assert.Same(before, state.Image);
    }

    private IReadOnlyList<Result<TransactionImage>> Apply(params TransactionChange[] changes) =>
        Assert.IsType<MetadataOutcome.TransactionsAltered>(state.Apply(new AlterTransactionsCommand(changes, Created), position++)).Results;
}
