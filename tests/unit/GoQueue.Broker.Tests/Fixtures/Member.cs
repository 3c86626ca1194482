using GoQueue.Broker.Groups;
using GoQueue.Broker.Transactions;
using GoQueue.Core;
using GoQueue.Metadata.Groups;

namespace GoQueue.Broker.Tests.Fixtures;

/// <summary>A member of the group <c>billing</c>, which reads the topic <c>orders</c>.</summary>
internal sealed record Member(TestBroker Broker, MemberIdentity Identity)
{
    public static readonly TimeSpan LongBackoff = TimeSpan.FromMinutes(10);

    public static async Task<Member> JoinAsync(TestBroker broker, GroupType type = GroupType.Exclusive, GroupOrder? order = null)
    {
        JoinRequest join = new("billing", ["orders"], type, MemberImage.MaxSessionTimeout, null, "host") { Order = order };
        Membership? joined = null;
        await broker.WhileTimePassesAsync(async () => joined = (await broker.Groups.JoinAsync(join, default)).Require());
        return new Member(broker, new MemberIdentity(joined!.Member, joined.Epoch));
    }

    public Task LeaveAsync() =>
        Broker.WhileTimePassesAsync(async () =>
            Assert.Equal(ErrorCode.None, (await Broker.Groups.LeaveAsync("billing", Identity.Member, default)).Code)
        );

    public async Task<IReadOnlyList<Delivered>> PollAsync(int max = 100)
    {
        PollRequest poll = new("billing", null, max, 1 << 20, TimeSpan.Zero, TimeSpan.FromHours(1)) { Member = Identity };
        using PollResult result = (await Broker.Groups.PollAsync(poll, default)).Require();
        return Worker.Read(result);
    }

    public async Task<ErrorCode> CommitAsync(Delivered last, TransactionReference? transaction = null)
    {
        CommitRequest commit = new("billing", Identity, [new(last.Partition, last.Offset.Next)]) { Transaction = transaction?.Producer };
        return (await Broker.Groups.CommitAsync(commit, default)).Code;
    }

    public async Task<ErrorCode> SettleAsync(
        Settlement settlement,
        Delivered message,
        TimeSpan? delay = null,
        TransactionReference? transaction = null
    )
    {
        SettleRequest request = new("billing", settlement, [message.Receipt], delay, "malformed") { Transaction = transaction?.Producer };
        return (await Broker.Groups.SettleAsync(request, default)).Require()[0].Error.Code;
    }

    /// <summary>Commits after each available message, and returns their values.</summary>
    public async Task<string> ConsumeAsync()
    {
        string values = "";
        while (await PollAsync(max: 1) is [var message])
        {
            values += message.Value;
            Assert.Equal(ErrorCode.None, await CommitAsync(message));
        }

        return values;
    }
}
