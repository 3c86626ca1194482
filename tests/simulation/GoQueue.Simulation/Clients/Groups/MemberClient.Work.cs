using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.Simulation.Clients.Transactions;

namespace GoQueue.Simulation.Clients.Groups;

/// <content>Polling, working and committing.</content>
internal partial class MemberClient
{
    private const int MaxBytes = 4096;

    protected virtual async Task ReadAsync(MemberView member)
    {
        for (int polls = 1 + Random.Below(80); polls > 0 && !member.IsOver && !IsAtEnd; polls--)
        {
            await WorkOnAsync(member, await PollAsync(member));
            if (Random.Below(30) == 0)
            {
                World.Loop.Schedule(Random.Between(0, 3 * TimeSpan.TicksPerSecond), null, "continue", _ => Process.Resume(), null);
                Process.Pause();
            }

            if (Random.Below(20) == 0)
            {
                await AskPositionsAsync();
            }

            await PauseAsync(20);
        }
    }

    /// <summary>One poll and everything that it brought, finished or not.</summary>
    protected async Task<List<LeasedMessage>> PollAsync(MemberView member)
    {
        TimeSpan wait = Random.Coin() ? TimeSpan.Zero : TimeSpan.FromMilliseconds(Random.Below(200));
        PollRequest request = new(ClientHistory.ExclusiveGroup, null, 1 + Random.Below(10), MaxBytes, wait, null)
        {
            Member = new MemberIdentity(member.Id, member.Epoch),
            Consumer = Process.Name,
            Received = member.Received,
        };
        long asked = World.Loop.Steps;
        ClientHistory.RecordedCall call = World.History.PollAsMember(Number, member);
        ClientAnswer<Result<PollResult>> answer = await World.Network.CallAsync(
            Process,
            AnyHost(),
            node => node.Groups.PollAsync(request, CancellationToken.None),
            wait + TimeSpan.FromMilliseconds(200 + Random.Below(1500))
        );
        World.Operations++;
        if (!answer.IsKnown)
        {
            call.Unknown();
            return [];
        }

        if (!answer.Value.TryGet(out PollResult? result, out Error refused))
        {
            call.Refused(refused);
            return [];
        }

        using PollResult owned = result;
        List<LeasedMessage> messages = LeasedMessage.Read(result, Process.Name);
        // acknowledged ones are left out, and only the broker knows which
        call.Ok(told => World.HasReceipts ? told : World.History.Polled(told, member, messages));
        messages.ForEach(message => World.Members.Delivered(message, member, asked));
        member.InWork.UnionWith(messages.Select(message => message.Partition));
        if (await AreOursAsync(member, messages))
        {
            member.Received = result.Received; // else it is as if they had not come
        }

        return messages;
    }

    /// <summary>
    /// The node that was asked may know of an assignment before the member does: the next heartbeats tell. What they do not tell of is
    /// another's by now.
    /// </summary>
    private async Task<bool> AreOursAsync(MemberView member, List<LeasedMessage> messages)
    {
        int beats = member.Beats;
        while (!member.IsOver && member.Beats < beats + 2 && messages.Exists(message => !member.Held.ContainsKey(message.Partition)))
        {
            await PauseAsync(50);
        }

        member.InWork.IntersectWith(member.Held.Keys);
        return messages.RemoveAll(message => !member.Held.ContainsKey(message.Partition)) == 0;
    }

    /// <summary>In order, partition by partition; then it commits, or acknowledges, or does so with the next.</summary>
    protected async Task WorkOnAsync(MemberView member, List<LeasedMessage> messages)
    {
        foreach (LeasedMessage message in messages)
        {
            if (Random.Below(8) == 0)
            {
                await PauseAsync(30);
            }

            if (member.IsOver || (!IsSteady && Random.Below(300) == 0))
            {
                World.Members.Ended(member); // in the middle of it
                return;
            }

            member.Held[message.Partition] = message.Offset.Next;
            World.Members.Worked(message);
        }

        if (World.HasReceipts && Random.Coin())
        {
            await AcknowledgeAsync(messages.FindAll(_ => Random.Below(4) > 0)); // a later commit covers the others
        }

        if (IsSteady || Random.Coin())
        {
            await CommitAsync(member, Behind(messages));
        }

        member.InWork.Clear();
    }

    private static CommittedPosition[] Behind(List<LeasedMessage> messages) =>
        [
            .. messages
                .GroupBy(static message => message.Partition)
                .Select(static each => new CommittedPosition(each.Key, each.Max(static message => message.Offset).Next)),
        ];

    /// <summary>Everything before the positions is done.</summary>
    protected async Task CommitAsync(MemberView member, CommittedPosition[] positions)
    {
        if (positions.Length == 0)
        {
            return;
        }

        ConsumerTransaction? transaction =
            !IsSteady && Random.Below(6) == 0 ? await ConsumerTransaction.BeginAsync(World, this, AnyHost()) : null;
        CommitRequest request = new(ClientHistory.ExclusiveGroup, new MemberIdentity(member.Id, member.Epoch), positions)
        {
            Transaction = transaction?.Identity,
        };
        ClientHistory.RecordedCall call = World.History.Commit(Number, member, positions);
        ClientAnswer<Error> answer = await World.Network.CallAsync(
            Process,
            AnyHost(),
            node => node.Groups.CommitAsync(request, CancellationToken.None),
            TimeSpan.FromMilliseconds(200 + Random.Below(1500))
        );
        World.Operations++;
        bool isCommitted =
            transaction is null || await transaction.EndAsync(answer is { IsKnown: true, Value.Code: ErrorCode.None }, AnyHost);
        if (!isCommitted || answer is not { IsKnown: true, Value.Code: ErrorCode.None })
        {
            if (
                answer is { IsKnown: true, Value.Code: ErrorCode.FencedMember or ErrorCode.UnknownMember }
                && positions.Length == 1
                && World.Network.RepeatedPerMillion == 0
            )
            {
                call.Refused(answer.Value);
                return;
            }

            call.Unknown(); // some of the partitions may have taken it
            foreach (CommittedPosition position in positions)
            {
                member.Unsure[position.Partition] = Offset.Max(position.Next, member.Unsure.GetValueOrDefault(position.Partition));
            }

            return;
        }

        call.Ok();
        foreach (CommittedPosition position in positions)
        {
            World.Members.Committed(position.Partition, position.Next, member);
        }
    }

    /// <summary>Where the group stands, for the history (O1, O4).</summary>
    protected async Task<GroupDescription?> AskPositionsAsync()
    {
        ClientHistory.RecordedCall call = World.History.AskCommitted(Number);
        ClientAnswer<Result<GroupDescription>> answer = await World.Network.CallAsync(
            Process,
            AnyHost(),
            node => node.Groups.DescribeAsync(ClientHistory.ExclusiveGroup, CancellationToken.None),
            TimeSpan.FromSeconds(2)
        );
        World.Operations++;
        if (!answer.IsKnown || !answer.Value.TryGet(out GroupDescription? group, out _))
        {
            call.Unknown();
            return null;
        }

        // What is acknowledged moves a position too, and so does what retention and compaction took: then it is nobody's commit.
        call.Ok(asked => World.HasReceipts || World.HasCleaning ? asked : ClientHistory.Committed(asked, group));
        return group;
    }

    /// <summary>By the receipts.</summary>
    private async Task AcknowledgeAsync(List<LeasedMessage> messages)
    {
        if (messages.Count == 0)
        {
            return;
        }

        Receipt?[] receipts =
        [
            .. messages.Select(message => (Receipt?)new Receipt(message.Partition, message.Offset, 1, message.Delivery)),
        ];
        ClientAnswer<Result<IReadOnlyList<SettleOutcome>>> answer = await World.Network.CallAsync(
            Process,
            AnyHost(),
            node =>
                node.Groups.SettleAsync(
                    new SettleRequest(ClientHistory.ExclusiveGroup, Settlement.Acknowledge, receipts),
                    CancellationToken.None
                ),
            TimeSpan.FromMilliseconds(200 + Random.Below(1500))
        );
        World.Operations++;
        if (!answer.IsKnown || !answer.Value.TryGet(out IReadOnlyList<SettleOutcome>? outcomes, out _))
        {
            return;
        }

        for (int i = 0; i < outcomes.Count; i++)
        {
            if (outcomes[i].Error.Code == ErrorCode.None)
            {
                World.Members.Settled(messages[i]);
            }
        }
    }
}
