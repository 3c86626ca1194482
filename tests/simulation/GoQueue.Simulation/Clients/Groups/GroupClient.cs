using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;
using GoQueue.Simulation.Clients.Transactions;
using GoQueue.Simulation.World;

namespace GoQueue.Simulation.Clients.Groups;

/// <summary>Somebody who polls for the shared group and settles what he got, and writes both down.</summary>
internal abstract class GroupClient(ClientWorld world, int number, string name) : SimulatedClient(world, number, name)
{
    private const int MaxBytes = 4096;

    /// <summary>Nothing when there was nothing, or no answer. Any node is asked.</summary>
    protected async Task<List<LeasedMessage>> PollAsync(TopicImage topic, int max, TimeSpan wait, TimeSpan visibility)
    {
        long asked = World.Loop.Steps;
        PollRequest request = new(ClientHistory.SharedGroup, [topic.Name], max, MaxBytes, wait, visibility)
        {
            Consumer = Process.Name,
            Order = World.HasKeyOrder ? GroupOrder.Key : null,
        };
        ClientHistory.RecordedCall call = World.History.Receive(Number, topic.Id, visibility);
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
        World.LookAtLeaders();
        call.Ok(value => ClientHistory.Received(value, messages));
        messages.ForEach(message => World.Group.Delivered(message, asked, Process.Name));
        return messages;
    }

    /// <summary>The same in a transaction: it counts when that is committed, and the messages come again when it is not.</summary>
    protected async Task SettleInTransactionAsync(Settlement settlement, IReadOnlyList<LeasedMessage> messages)
    {
        if (await ConsumerTransaction.BeginAsync(World, this, AnyHost()) is not { } transaction)
        {
            return;
        }

        foreach (LeasedMessage message in messages)
        {
            World.Group.Settling(settlement, message);
        }

        // as when it is aborted
        ClientHistory.RecordedCall[] given =
        [
            .. messages.Select(message => World.History.Settle(Settlement.Extend, message, TimeSpan.Zero)),
        ];
        ClientHistory.RecordedCall[] calls = [.. messages.Select(message => World.History.Settle(settlement, message, null))];
        SettleRequest request = new(
            ClientHistory.SharedGroup,
            settlement,
            [.. messages.Select(message => (Receipt?)new Receipt(message.Partition, message.Offset, 1, message.Delivery))]
        )
        {
            Transaction = transaction.Identity,
        };
        ClientAnswer<Result<IReadOnlyList<SettleOutcome>>> answer = await World.Network.CallAsync(
            Process,
            AnyHost(),
            node => node.Groups.SettleAsync(request, CancellationToken.None),
            TimeSpan.FromMilliseconds(200 + Random.Below(2000))
        );
        World.Operations++;
        bool isWhole =
            answer is { IsKnown: true, Value: { IsOk: true, Value: var outcomes } }
            && outcomes.All(static outcome => outcome.Error.Code == ErrorCode.None);
        bool isCommitted = await transaction.EndAsync(isWhole && Random.Below(4) > 0, AnyHost);
        for (int i = 0; i < messages.Count; i++)
        {
            given[i].Unknown();
            if (!isCommitted)
            {
                calls[i].Unknown();
                continue;
            }

            calls[i].Ok();
            if (settlement == Settlement.Acknowledge)
            {
                World.Group.Settled(messages[i]);
            }
        }
    }

    /// <summary>Tells the group what became of messages, in one request.</summary>
    /// <param name="delay">Until the next delivery, or the length of an extension.</param>
    protected async Task SettleAsync(Settlement settlement, IReadOnlyList<LeasedMessage> messages, TimeSpan? delay = null)
    {
        if (messages.Count == 0)
        {
            return;
        }

        List<Receipt> receipts = [];
        int[] receiptOf = new int[messages.Count];
        ClientHistory.RecordedCall[] calls = new ClientHistory.RecordedCall[messages.Count];
        bool isRanged = Random.Coin();
        for (int i = 0; i < messages.Count; i++)
        {
            LeasedMessage message = messages[i];
            World.Group.Settling(settlement, message);
            calls[i] = World.History.Settle(settlement, message, settlement == Settlement.Extend ? delay : null);
            if (
                isRanged
                && i > 0
                && (message.Partition, message.Delivery, message.First, message.Offset)
                    == (messages[i - 1].Partition, messages[i - 1].Delivery, messages[i - 1].First, messages[i - 1].Offset.Next)
            )
            {
                receipts[^1] = receipts[^1] with { Count = receipts[^1].Count + 1 };
            }
            else
            {
                receipts.Add(new Receipt(message.Partition, message.Offset, 1, message.Delivery));
            }

            receiptOf[i] = receipts.Count - 1;
        }

        bool mayComeTwice = World.Network.RepeatedPerMillion > 0;
        SettleRequest request = new(ClientHistory.SharedGroup, settlement, [.. receipts.Select(receipt => (Receipt?)receipt)], delay);
        ClientAnswer<Result<IReadOnlyList<SettleOutcome>>> answer = await World.Network.CallAsync(
            Process,
            AnyHost(),
            node => node.Groups.SettleAsync(request, CancellationToken.None),
            TimeSpan.FromMilliseconds(200 + Random.Below(2000))
        );
        World.Operations++;
        for (int i = 0; i < messages.Count; i++)
        {
            Error? error =
                !answer.IsKnown ? null
                : answer.Value.TryGet(out IReadOnlyList<SettleOutcome>? outcomes, out Error refused) ? outcomes[receiptOf[i]].Error
                : refused;
            if (error is { Code: ErrorCode.None } && !(settlement == Settlement.Extend && mayComeTwice)) // a repeat extends it from then on
            {
                calls[i].Ok();
                if (settlement == Settlement.Acknowledge)
                {
                    World.Group.Settled(messages[i]);
                }
            }
            else if (error is { Code: ErrorCode.UnknownReceipt or ErrorCode.LeaseExpired } known && !mayComeTwice)
            {
                calls[i].Refused(known);
            }
            else
            {
                calls[i].Unknown(); // a repeat may be refused because the first was done
            }
        }
    }
}
