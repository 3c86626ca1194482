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
                : 2 * SwarmPlan.Millis(Random)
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
            abandons || (IsWild && Random.Below(3) == 0) ? 1 : 6,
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
            .ConvertAll(one => new Delivery(Deliver(one.Record, poll, consumer, lease, effects), one.Receipt));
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
                || !await SettleAsync(delivery, settlement, delay, isEnlisted ? transaction : null)
            )
            {
                return false;
            }
            else if (settlement is not (Settlement.Acknowledge or Settlement.Reject) && !isEnlisted)
            {
                returnedKeys.Add(delivery.Message.Key);

                // An extended lease is still the member's, and so are the later messages of a key in an SQS queue.
                bool isHeld = (settlement == Settlement.Extend && delay > 0) || (Has(Feature.Sqs) && Has(Feature.KeyOrder));
                if (member is not null && (isHeld || (settlement is Settlement.Extend or Settlement.Withdraw && LeadersChange)))
                {
                    return false;
                }
            }
        }

        if (commits && !await CommitAsync(batch, processed, transaction))
        {
            return false;
        }

        return transaction is null || await FinishAsync(transaction);
    }

    /// <summary>Only the leader remembers a release or an abort, so the member must poll again before it commits.</summary>
    private bool LeadersChange => Has(Feature.Faults);

    private (Settlement Settlement, int? Delay) Choose() =>
        Uses(Feature.Nack, 4) ? (Settlement.Return, Random.Coin() ? null : Random.Below(2) * SwarmPlan.Millis(Random))
        : Uses(Feature.Snooze, 6) ? (Settlement.Snooze, SwarmPlan.Millis(Random))
        : Uses(Feature.DeadLetter, 7) ? (Settlement.Reject, null)
        : Uses(Feature.Nack, 20) ? (Settlement.Withdraw, null)
        : Uses(Feature.Nack, 20) ? (Settlement.Extend, IsExclusive ? 0 : Random.Below(2) * SwarmPlan.Millis(Random))
        : (Settlement.Acknowledge, null);

    private async Task<bool> SettleAsync(Delivery delivery, Settlement settlement, int? delay, OpenTransaction? transaction)
    {
        Message message = delivery.Message;
        string text = $"{ReportRules.Mark}{message.Serial}@{World.Now:0}";
        SettleRequest request = new(
            GroupName,
            settlement,
            [delivery.Receipt],
            delay is { } millis ? TimeSpan.FromMilliseconds(millis) : null
        )
        {
            Reason = settlement is Settlement.Return or Settlement.Reject ? text : null,
            Result = settlement == Settlement.Acknowledge && HasHistory && !IsExclusive ? text : null,
            Transaction = transaction?.Reference.Producer,
            MayShareCommit = Random.Coin(),
        };
        Step step = settlement switch
        {
            Settlement.Acknowledge => Step.Acknowledged,
            Settlement.Return or Settlement.Snooze => Step.Failed,
            Settlement.Reject => Step.Rejected,
            _ => Step.Released,
        };
        Entry entry = new(Group, step, transaction?.Call ?? Ledger.Begin())
        {
            Text = request.Reason ?? request.Result,
            Until = delay is null ? 0 : World.Now + delay.Value,
            IsTransactional = transaction is not null,
            IsOfCopy = IsExclusive && LeadersChange && transaction is not null && World.HasDeleted(message),
        };
        Record(message, entry);
        Result<IReadOnlyList<SettleOutcome>> result = await CallAsync(api => api.Groups.SettleAsync(request, default));
        if (result is not { IsOk: true, Value: [{ Error.Code: ErrorCode.None, Cancelled: null }] })
        {
            Note(result.IsOk ? result.Value[0].Error : result.Error);
            return false;
        }

        Confirm(entry.Call, transaction is null);
        settled.AddRange(step == Step.Released || transaction is not null ? [] : [(delivery, entry.Call)]);
        message.Effects.AddRange(transaction is null ? [] : [(Feature.Transaction, World.Now)]);
        message.Effects.AddRange(step == Step.Failed ? [(settlement == Settlement.Snooze ? Feature.Snooze : Feature.Nack, World.Now)] : []);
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
        foreach (Message message in processed.Select(static one => one.Message))
        {
            // A commit leaves a message that has been returned, unless the current leader knows that the member holds it again.
            bool wasReturned = Has(Feature.KeyOrder) || message.Entries.Count(one => one.Group == Group) > 1;
            bool mayStay = wasReturned
                ? LeadersChange || Has(Feature.Transaction) || Has(Feature.Reset)
                : LeadersChange && MayFollowWaiting(message);
            bool isDoubtful = !IsExclusive || (transaction is null && mayStay);
            Record(
                message,
                new Entry(Group, Step.Acknowledged, call) { IsTransactional = transaction is not null, IsDoubtful = isDoubtful }
            );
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
    private async Task<bool> FinishAsync(OpenTransaction transaction)
    {
        bool isCommit = Random.Below(4) > 0;
        if (Random.Below(4) > 0)
        {
            return await EndAsync(transaction, isCommit) && (isCommit || !LeadersChange);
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
                SimulationFailure.Unless(!call.IsConfirmed, "W4", $"a used receipt is accepted: {old.Message}");
                Record(old.Message, new Entry(Group, Step.Acknowledged, reuse));
            }
        }
    }

    private sealed record Delivery(Message Message, Receipt Receipt);
}
