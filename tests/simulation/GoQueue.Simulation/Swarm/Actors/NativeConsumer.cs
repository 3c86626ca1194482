using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.Simulation.Swarm.Ledgers;
using GoQueue.Simulation.World;

namespace GoQueue.Simulation.Swarm.Actors;

/// <summary>
/// A worker or a member that mixes all ways of settling. It commits past a message only after it has processed the message, or after the
/// broker has confirmed its return. After any failure it starts a new session, as a restarted process would.
/// </summary>
internal sealed class NativeConsumer(SwarmWorld world, string name, string group) : Consumer(world, name, group)
{
    private readonly List<(Delivery Delivery, Call Call)> settled = [];
    private MemberIdentity? member;
    private IReadOnlyList<TopicPartition> owned = [];
    private ReceivedDeliveries received = ReceivedDeliveries.Nothing;
    private string consumer = "";

    private bool IsMain => Group == Ledger.Main;

    private bool IsExclusive => IsMain && Has(Feature.Exclusive);

    private string GroupName => World.NameOf(Group);

    public override async Task RunAsync()
    {
        for (int session = 0; ; session++)
        {
            consumer = $"{Process}.{session}";
            received = ReceivedDeliveries.Nothing;
            member = null;
            await PauseAsync(
                !IsWild ? 50
                : IsMain ? 200
                : SwarmPlan.Millis(Random)
            );
            bool continues = !(IsExclusive || (IsMain && Uses(Feature.Commit, 2))) || await JoinAsync();
            while (continues)
            {
                continues = await BeatAsync() && await PollAsync() && (!IsWild || Random.Below(10) > 0);
            }

            if (member is { } leaving && (!IsWild || Random.Below(6) > 0))
            {
                await CallAsync(api => ResultOf(api.Groups.LeaveAsync(GroupName, leaving.Member, default)));
            }
        }
    }

    private async Task<bool> JoinAsync()
    {
        JoinRequest request = new(GroupName, [World.Topic.Name], World.Plan.Type, World.Plan.Session, null, consumer);
        if ((await CallAsync(api => api.Groups.JoinAsync(request, default))).TryGet(out Membership? joined, out _))
        {
            member = new MemberIdentity(joined.Member, joined.Epoch);
            owned = joined.Assignment;
        }

        return member is not null;
    }

    private async Task<bool> BeatAsync()
    {
        if (member is null)
        {
            return true;
        }

        HeartbeatRequest request = new(GroupName, member.Member, member.Epoch, owned);
        if (!(await CallAsync(api => api.Groups.HeartbeatAsync(request, default))).TryGet(out HeartbeatResult? beat, out _))
        {
            return false;
        }

        member = member with { Epoch = beat.Epoch };
        owned = beat.Assignment;
        return beat.Revoked.Count == 0 || await BeatAsync();
    }

    private async Task<bool> PollAsync()
    {
        // An abandoned lease is long enough to outlast a failover.
        bool abandons = IsMain && Uses(Feature.Durable, 10) && LeadersChange;
        int lease =
            abandons ? 5000
            : IsMain && IsWild ? SwarmPlan.Millis(Random)
            : 1000;
        PollRequest request = new(
            GroupName,
            member is null ? [World.Topic.Name] : null,
            abandons || (IsWild && Random.Below(3) == 0) ? 1 : 6 * World.Plan.Scale,
            1 << 20,
            TimeSpan.FromMilliseconds(300),
            IsExclusive ? null : TimeSpan.FromMilliseconds(lease)
        )
        {
            Consumer = consumer,
            Member = member,
            Received = IsExclusive ? received : null,
        };
        Call poll = Ledger.Begin();
        if (!(await CallAsync(api => api.Groups.PollAsync(request, default))).TryGet(out PollResult? result, out _))
        {
            return IsExclusive; // its next poll reports the lost response
        }

        poll.End = World.Now;
        received = result.Received;
        Feature[] effects = IsMain ? [Feature.Exclusive, Feature.Shared, Feature.Durable] : [];
        List<Delivery> batch = Read(result)
            .ConvertAll(one => new Delivery(
                Deliver(one.Record, poll, consumer, lease, one.Attempt, effects),
                one.Receipt,
                poll,
                poll.Start + lease
            ));
        result.Dispose();
        await (batch.Count > 0 ? WorkAsync() : PauseAsync(20));
        await ReuseReceiptAsync();
        return batch.Count == 0 || (!abandons && await HandleAsync(batch));
    }

    /// <summary>Returns whether the session continues.</summary>
    private async Task<bool> HandleAsync(List<Delivery> batch)
    {
        OpenTransaction? transaction = IsMain && Uses(Feature.Transaction, 2) ? await BeginAsync() : null;
        bool commits = member is not null && Has(Feature.Commit) && Random.Below(4) > 0;
        if (IsMain && IsWild && !commits && batch.Count > 1 && Random.Below(transaction is null ? 4 : 2) == 0)
        {
            Settlement ofAll =
                Uses(Feature.Nack, 4) ? Settlement.Return
                : Uses(Feature.DeadLetter, 7) ? Settlement.Reject
                : Settlement.Acknowledge;
            return await SettleAsync(batch, ofAll, null, transaction) && (transaction is null || await FinishAsync(transaction, batch[0]));
        }

        List<Delivery> processed = [];
        HashSet<string> returnedKeys = [];
        foreach (Delivery delivery in batch.Where(one => !(Has(Feature.KeyOrder) && returnedKeys.Contains(one.Message.Key))))
        {
            (Settlement settlement, int? delay) = IsMain ? Choose() : (Settlement.Acknowledge, null);
            bool isEnlisted =
                settlement is Settlement.Acknowledge or Settlement.Return or Settlement.Reject
                && transaction is not null
                && Random.Below(6) > 0;
            if (settlement == Settlement.Acknowledge && commits && Random.Below(6) > 0)
            {
                processed.Add(delivery);
            }
            else if (
                (IsMain && IsWild && Random.Below(40) == 0)
                || !await SettleAsync([delivery], settlement, delay, isEnlisted ? transaction : null)
            )
            {
                return false;
            }
            else if (settlement is not (Settlement.Acknowledge or Settlement.Reject) && !isEnlisted)
            {
                returnedKeys.Add(delivery.Message.Key);

                // An extended lease is still the member's, and so are the later messages of a key in an SQS queue.
                bool isHeld = (settlement == Settlement.Extend && delay > 0) || (Has(Feature.Sqs) && Has(Feature.KeyOrder));
                if (
                    member is not null
                    && (isHeld || Allowance.PollAfterRelease.If(settlement is Settlement.Extend or Settlement.Withdraw && LeadersChange))
                )
                {
                    return false;
                }
            }
        }

        if (commits && !await CommitAsync(batch, processed, transaction))
        {
            return false;
        }

        return transaction is null || await FinishAsync(transaction, batch[0]);
    }

    /// <summary>Only the leader remembers a release or an abort, so the member must poll again before it commits.</summary>
    private bool LeadersChange => Has(Feature.Faults);

    private (Settlement Settlement, int? Delay) Choose() =>
        Has(Feature.Release) && Uses(Feature.Release, 8) ? (Settlement.Return, 2000 + SwarmPlan.Millis(Random))
        : Uses(Feature.Nack, 4) ? (Settlement.Return, Random.Coin() ? null : Random.Below(2) * SwarmPlan.Millis(Random))
        : Uses(Feature.Snooze, 6) ? (Settlement.Snooze, SwarmPlan.Millis(Random))
        : Uses(Feature.DeadLetter, 7) ? (Settlement.Reject, null)
        : Uses(Feature.Nack, 20) ? (Settlement.Withdraw, null)
        : Uses(Feature.Nack, 20) ? (Settlement.Extend, 0)
        : Uses(Feature.Shared, 25) ? (Settlement.Extend, SwarmPlan.Millis(Random))
        : (Settlement.Acknowledge, null);

    private async Task<bool> SettleAsync(List<Delivery> deliveries, Settlement settlement, int? delay, OpenTransaction? transaction)
    {
        string text = $"{ReportRules.Mark}{deliveries[0].Message.Serial}@{World.Now:0}";
        bool keepsExpiry = World.Plan.Bug == SwarmBug.KeptExpiry && settlement == Settlement.Extend && delay > 0;
        SettleRequest request = new(
            GroupName,
            settlement,
            deliveries.ConvertAll(static one => (Receipt?)one.Receipt),
            delay is { } millis ? TimeSpan.FromMilliseconds(keepsExpiry ? Math.Max(1, deliveries[0].Until - World.Now) : millis) : null
        )
        {
            Reason = settlement is Settlement.Return or Settlement.Reject ? text : null,
            Result = settlement == Settlement.Acknowledge && HasHistory && !IsExclusive && deliveries.Count == 1 ? text : null,
            Transaction = transaction?.Reference.Producer,
            MayShareCommit = Random.Coin(),
        };
        Step step = settlement switch
        {
            Settlement.Acknowledge => Step.Acknowledged,
            Settlement.Return or Settlement.Snooze => Step.Failed,
            Settlement.Reject => Step.Rejected,
            Settlement.Extend when delay > 0 => Step.Extended,
            _ => Step.Released,
        };
        Call call = Ledger.Begin();
        Entry entry = new(Group, step, transaction?.Call ?? call)
        {
            Text = request.Reason ?? request.Result,
            Until = delay is null ? 0 : World.Now + delay.Value,
            IsTransactional = transaction is not null,
            IsSnooze = settlement == Settlement.Snooze,
            Request = call,
        };
        deliveries.ForEach(one => Record(one.Message, entry with { Delivery = one.Poll }));
        Result<IReadOnlyList<SettleOutcome>> result = await CallAsync(api => api.Groups.SettleAsync(request, default));
        if (!result.IsOk || result.Value.Any(static one => one is not { Error.Code: ErrorCode.None, Cancelled: null }))
        {
            Note(result.IsOk ? result.Value.FirstOrDefault(static one => one.Error.Code != ErrorCode.None).Error : result.Error);
            return false;
        }

        Confirm(call, true);
        foreach (Delivery delivery in deliveries)
        {
            settled.AddRange(step is Step.Released or Step.Extended || transaction is not null ? [] : [(delivery, call)]);
            delivery.Message.Effects.AddRange(transaction is null ? [] : [(Feature.Transaction, World.Now)]);
            delivery.Message.Effects.AddRange(step == Step.Failed ? [(entry.IsSnooze ? Feature.Snooze : Feature.Nack, World.Now)] : []);
        }

        if (step == Step.Rejected)
        {
            World.Aim(deliveries[0].Receipt.Partition.Partition.Value);
        }

        if (transaction is not null && deliveries is [var first, var second, ..] && first.Receipt.First.Next == second.Receipt.First)
        {
            World.Enlisted?.Invoke(first.Message);
            await PauseAsync(40);
        }

        return true;
    }

    /// <summary>A new leader stops a commit at the first message that waits for a retry or a transaction.</summary>
    private bool MayFollowWaiting(Message message) =>
        Ledger.Messages.Exists(earlier =>
            earlier.Position?.Partition == message.Position?.Partition
            && earlier.Position?.Offset < message.Position?.Offset
            && earlier.Entries.Exists(one => one.Group == Group && (one.IsTransactional || one.Step is Step.Failed or Step.Rejected))
        );

    private async Task<bool> CommitAsync(List<Delivery> batch, List<Delivery> processed, OpenTransaction? transaction)
    {
        Call call = transaction?.Call ?? Ledger.Begin();
        Call sent = Ledger.Begin();
        List<(Entry Entry, double Until)> entries = [];
        foreach ((Message message, _, Call poll, double until) in processed)
        {
            // A commit leaves a message that has been returned, unless the current leader knows that the member holds it again.
            bool wasReturned = Has(Feature.KeyOrder) || message.Entries.Count(one => one.Group == Group && one.Step != Step.Observed) > 1;
            bool mayStay = wasReturned
                ? LeadersChange || Has(Feature.Transaction) || Has(Feature.Reset) || Has(Feature.Split)
                : (LeadersChange || Allowance.PollAfterRelease.If(Has(Feature.Transaction))) && MayFollowWaiting(message);
            Entry entry = new(Group, Step.Acknowledged, call)
            {
                IsTransactional = transaction is not null,
                IsDoubtful = Allowance.CommitAtNewLeader.If(
                    IsExclusive ? transaction is null && mayStay : LeadersChange || Has(Feature.Promotion)
                ),
                Delivery = poll,
                Request = sent,
            };
            Record(message, entry);
            entries.Add((entry, until));
        }

        CommitRequest request = new(
            GroupName,
            member,
            batch.ConvertAll(static one => new CommittedPosition(one.Receipt.Partition, one.Receipt.First.Next))
        )
        {
            Transaction = transaction?.Reference.Producer,
        };
        bool isOk = (await CallAsync(api => ResultOf(api.Groups.CommitAsync(request, default)))).IsOk;
        Confirm(call, isOk && transaction is null);
        entries.ForEach(one => one.Entry.IsDoubtful |= Allowance.CommitAfterExpiry.If(!IsExclusive && World.Now > one.Until - Ledger.Skew));
        World.Aim(batch[0].Receipt.Partition.Partition.Value);
        processed.ForEach(one => one.Message.Effects.AddRange(isOk ? [(Feature.Commit, World.Now)] : []));
        return isOk;
    }

    private void Record(Message message, Entry entry)
    {
        message.Entries.Add(entry);
        if (entry is { Step: Step.Acknowledged, IsTransactional: true })
        {
            message.Entries.Add(new Entry(Group, Step.Processed, entry.Call) { IsTransactional = true });
        }
        else if (entry.Step == Step.Acknowledged)
        {
            Complete(message);
        }
    }

    /// <summary>Ends the transaction now, or much later while the consumer continues or vanishes.</summary>
    private async Task<bool> FinishAsync(OpenTransaction transaction, Delivery first)
    {
        bool isCommit = Random.Below(Has(Feature.Purge) ? 2 : 4) > 0;
        if (Random.Below(4) > 0)
        {
            bool hasEnded = await EndAsync(transaction, isCommit);
            World.Aim(first.Receipt.Partition.Partition.Value);
            return hasEnded && !Allowance.PollAfterRelease.If(!isCommit && LeadersChange);
        }

        Process.Start(EndLaterAsync, "transaction");
        return Random.Coin() && !LeadersChange;

        async Task EndLaterAsync()
        {
            await PauseAsync(SwarmPlan.Millis(Random));
            await EndAsync(transaction, isCommit);
        }
    }

    /// <summary>A used receipt must affect neither a later delivery of its message nor another message.</summary>
    private async Task ReuseReceiptAsync()
    {
        if (IsWild && settled.Count > 0 && Random.Below(8) == 0)
        {
            (Delivery old, Call call) = Random.Pick(settled);
            SettleRequest request = new(GroupName, Settlement.Acknowledge, [old.Receipt]);
            Call reuse = Ledger.Begin();
            Result<IReadOnlyList<SettleOutcome>> result = await CallAsync(api => api.Groups.SettleAsync(request, default));
            if (result is { IsOk: true, Value: [{ Error.Code: ErrorCode.None }] })
            {
                // A forced promotion can undo the first use, and keep the durable lease.
                SimulationFailure.Unless(Allowance.AfterBackup.If(!call.IsConfirmed), "W4", $"a used receipt is accepted: {old.Message}");
                Record(old.Message, new Entry(Group, Step.Acknowledged, reuse));
            }
        }
    }

    private sealed record Delivery(Message Message, Receipt Receipt, Call Poll, double Until);
}
