using GoQueue.Broker.Delivery.Actions;
using GoQueue.Broker.Delivery.Leasing;
using GoQueue.Broker.Delivery.Operations;
using GoQueue.Broker.Groups;
using GoQueue.Broker.Operations;
using GoQueue.Broker.Policies;
using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Topics;
using GoQueue.Partitions.Cursors;

namespace GoQueue.Broker.Tests.Delivery;

/// <summary>
/// Applies each event to one message in each state, without a broker. A cell has the state afterwards: leased, waiting, settled, or the
/// abbreviation of the kind of change. "stale" is a rejected receipt, "busy" a request that must wait, and "!" a failed assertion.
/// </summary>
public sealed class MessageTransitionsTests
{
    private const string Table = """
        event     leased    last      cancelled waiting   settled   Ack       Fai       Dea       Exp       InT       stored
        ack       Ack       Ack       Ack       stale     stale     stale     stale     stale     stale     stale     stale
        nack      Fai       Dea       Ack       stale     stale     stale     stale     stale     stale     stale     stale
        reject    Dea       Dea       Ack       stale     stale     stale     stale     stale     stale     stale     stale
        snooze    Fai       Fai       Ack       stale     stale     stale     stale     stale     stale     stale     stale
        extend    leased    leased    leased    stale     stale     stale     stale     stale     stale     stale     stale
        withdraw  waiting   waiting   waiting   stale     stale     stale     stale     stale     stale     stale     stale
        transact  InT       InT       stale     stale     stale     stale     stale     stale     stale     stale     stale
        expire    Exp       Exp       Ack       waiting   settled   Ack       Fai       Dea       Exp       InT       InT
        revoke    waiting   waiting   waiting   waiting   settled   Ack       Fai       Dea       Exp       InT       InT
        cancel    leased    leased    leased    waiting   settled   busy      busy      busy      busy      InT       InT
        late      leased    leased    leased    waiting   settled   busy      busy      busy      busy      busy      busy
        offset    settled   settled   settled   settled   settled   Ack       Fai       Dea       Exp       InT       InT
        appended  !         !         !         !         !         settled   !         settled   !         !         !
        requeue   !         !         !         !         !         waiting   waiting   waiting   !         waiting   !
        decide    !         !         !         !         !         !         !         !         Fai       !         !
        enlist    !         !         !         !         !         !         !         InT       !         !         !
        store     !         !         !         !         !         !         !         !         !         InT       InT
        commit    leased    leased    leased    waiting   settled   Ack       Fai       Dea       Exp       InT       settled
        abort     leased    leased    leased    waiting   settled   Ack       Fai       Dea       Exp       InT       waiting
        end       !         !         !         !         !         !         !         !         !         !         !
        """;

    [Fact]
    public void Each_event_has_one_result_in_each_state()
    {
        string[][] rows =
        [
            .. Table
                .Split('\n')
                .Select(static row => row.Split(' ', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)),
        ];

        Assert.All(rows[1..], row => Assert.Equal(row, rows[0][1..].Select(state => new Message(state).After(row[0])).Prepend(row[0])));
    }

    private sealed class Message : ITransitionHost
    {
        private static readonly TimeSpan Visibility = TimeSpan.FromSeconds(30);
        private static readonly ProducerIdentity Transaction = new(new ProducerId(7), 0);
        private static readonly GroupCursor Unread = GroupCursor.At(Offset.Zero);

        private readonly GroupLeases leases = new(Offset.Zero, 0, []);
        private readonly MessageTransitions transitions;
        private PendingChange change = new(ChangeKinds.None, []);
        private string? response;

        public Message(string state)
        {
            transitions = new(leases, Unread, this);
            int failures = state == "last" ? Policy.MaxFailures - 1 : 0;
            leases.Add(1, new MessageRun(Offset.Zero, 1, new(failures, failures)), "worker", Visibility);
            string[] events = state switch
            {
                "cancelled" => ["cancel"],
                "waiting" => ["nack", "requeue", "end"],
                "settled" => ["ack", "appended"],
                "Ack" => ["ack"],
                "Fai" => ["nack"],
                "Dea" => ["reject"],
                "Exp" => ["expire"],
                "InT" => ["transact"],
                "stored" => ["transact", "store"],
                _ => [],
            };
            Assert.DoesNotContain("!", events.Select(After));
        }

        public DeliveryPolicy Policy { get; } = new(MetadataImage.Empty, default, default, new TopicSettings());

        public Offset LogStart => Offset.Zero;

        public string After(string name)
        {
            try
            {
                EventOf(name)();
            }
            catch (InvariantViolationException)
            {
                return "!";
            }

            PendingChange[] holding = transitions.Find(ChangeKinds.All, static one => one.HoldsMessages);
            change = holding.SingleOrDefault(change);
            string[] holders =
            [
                .. leases.Leased().Select(static _ => "leased"),
                .. leases.Waiting().Select(static _ => "waiting"),
                .. holding.Select(static one => $"{one.Kind}"[..3]),
            ];
            return response ?? holders.SingleOrDefault("settled");
        }

        public void Wake() => Assert.True(transitions.Gate.IsHeldByCurrentThread);

        public void OnSettled(in MessageRun run, string consumer, Settlement settlement, TimeSpan now) => Assert.Equal("worker", consumer);

        public (DeliveryAttempts History, bool MayBeSuspect) OnExpired(Lease lease, TimeSpan now) => (lease.History.Failed(), false);

        public void OnCommitted(Offset next, IReadOnlyList<MessageRun> leased) => Assert.Equal(1, next.Value);

        private static PendingChange NewClaim() => new(ChangeKinds.Claimed, MessageRun.Of([Offset.Zero]));

        private Action EventOf(string name) =>
            name switch
            {
                "ack" => () => Settle(Settlement.Acknowledge),
                "nack" => () => Settle(Settlement.Return),
                "transact" => () => Settle(Settlement.Acknowledge, Transaction),
                "expire" => () => transitions.Expire(Visibility),
                "revoke" => () => transitions.Revoke(new Offset(1)),
                "cancel" => Cancel,
                "late" => () => response = transitions.TryClaim(NewClaim(), []) is null ? null : "busy",
                "offset" => () => transitions.Committed(new Offset(1)),
                "appended" => () => transitions.Settled(change),
                "requeue" => () => transitions.Requeue(change, default),
                "decide" => () => transitions.DecideExpiry(change, [false]),
                "enlist" => () => transitions.Enlist(change, Transaction),
                "store" => () => transitions.Enlisted(change),
                "commit" => () => transitions.TransactionEnded(change, GroupCursor.At(new Offset(1)), default, default),
                "abort" => () => transitions.TransactionEnded(change, Unread, default, default),
                "end" => () => transitions.End(change),
                _ => () => Settle(Enum.Parse<Settlement>(name, ignoreCase: true)),
            };

        private void Settle(Settlement settlement, ProducerIdentity? transaction = null)
        {
            SettleOutcome[] outcomes = new SettleOutcome[1];
            SettleOperation request = new(default, "billing", settlement, Visibility, null, [new Receipt(default, Offset.Zero, 1, 1)]);
            transitions.Settle(request, transaction, outcomes, default);
            response = outcomes[0].Error.Code == ErrorCode.None ? null : "stale";
        }

        private void Cancel()
        {
            PendingChange claim = NewClaim();
            Assert.Null(transitions.TryClaim(claim));
            JobCommand cancel = new(JobAction.Cancel, JobState.Unknown, "billing", null);
            TaskCompletionSource? busy = transitions.TryCancelRunning(
                claim,
                new(default, Unread, LogStart),
                job => cancel.WhyNot(job, default) is null,
                default
            );
            response = busy is null ? null : "busy";
            transitions.Unclaim(claim, []);
        }
    }
}
