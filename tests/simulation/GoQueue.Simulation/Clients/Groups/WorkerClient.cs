using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.Metadata.Topics;

namespace GoQueue.Simulation.Clients.Groups;

/// <summary>
/// One of the workers that share the messages of all topics. Does most of what it gets, and the rest as people do: returns, rejects, takes
/// longer, gives back, forgets, and uses receipts a second time or those of others (Q1 to Q8).
/// </summary>
internal sealed class WorkerClient(ClientWorld world, int number) : GroupClient(world, number, "worker")
{
    protected override async Task WorkAsync()
    {
        while (!World.IsStopping)
        {
            if (World.Topics.Count == 0)
            {
                await PauseAsync(20);
                continue;
            }

            TopicImage topic = Random.Pick(World.Topics);
            TimeSpan wait = Random.Coin() ? TimeSpan.Zero : TimeSpan.FromMilliseconds(Random.Below(200));
            TimeSpan visibility = TimeSpan.FromMilliseconds(Random.Coin() ? 20 + Random.Below(200) : 2000);
            List<LeasedMessage> messages = await PollAsync(topic, 1 + Random.Below(10), wait, visibility);
            await WorkOnAsync(messages);
            if (Random.Below(8) == 0 && World.Group.Old.Count > 0)
            {
                await SettleAsync(Random.Pick(Settlements), [Random.Pick(World.Group.Old)], TimeSpan.FromMilliseconds(Random.Below(100)));
            }

            await PauseAsync(10);
        }
    }

    private static readonly Settlement[] Settlements =
    [
        Settlement.Acknowledge,
        Settlement.Acknowledge,
        Settlement.Return,
        Settlement.Reject,
        Settlement.Extend,
    ];

    private async Task WorkOnAsync(List<LeasedMessage> messages)
    {
        while (messages.Count > 0)
        {
            int count = 1 + Random.Below(messages.Count);
            List<LeasedMessage> some = messages[..count];
            messages.RemoveRange(0, count);
            switch (Random.Below(20))
            {
                case 0:
                    await SettleAsync(Settlement.Return, some, Random.Coin() ? null : TimeSpan.FromMilliseconds(Random.Below(50)));
                    break;
                case 1:
                    await SettleAsync(Settlement.Reject, some);
                    break;
                case 2:
                    await SettleAsync(Settlement.Extend, some, TimeSpan.Zero); // given back
                    break;
                case 3:
                    await SettleAsync(Settlement.Extend, some, TimeSpan.FromMilliseconds(50 + Random.Below(1000)));
                    await PauseAsync(500);
                    await SettleAsync(Settlement.Acknowledge, some);
                    break;
                case 4:
                    break; // forgotten
                case 5:
                    await PauseAsync(400); // perhaps too late
                    await SettleAsync(Settlement.Acknowledge, some);
                    break;
                case 6:
                    await SettleInTransactionAsync(Random.Below(4) == 0 ? Settlement.Reject : Settlement.Acknowledge, some);
                    break;
                default:
                    await SettleAsync(Settlement.Acknowledge, some);
                    break;
            }
        }
    }
}
