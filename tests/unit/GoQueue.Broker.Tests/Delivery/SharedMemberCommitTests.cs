using GoQueue.Broker.Groups;
using GoQueue.Broker.Tests.Fixtures;
using GoQueue.Core;
using GoQueue.Metadata.Groups;
using GoQueue.Testing;

namespace GoQueue.Broker.Tests.Delivery;

/// <summary>The offset commit of a shared member settles no message that the member has not received.</summary>
public sealed class SharedMemberCommitTests
{
    [Theory]
    [InlineData("n2", false)]
    [InlineData("n1", true)]
    public async Task G10_a_commit_omits_the_lease_of_a_lost_poll(string entry, bool resumes)
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        await cluster.CreateAsync();
        await cluster["n1"].PublishAsync(Batches.Of("a", "b"));
        IGroupRequests groups = cluster["n1"].Broker.Api.Groups;
        JoinRequest join = new("billing", ["orders"], GroupType.Shared, MemberImage.MaxSessionTimeout, null, "host");
        Membership joined = (await groups.JoinAsync(join, default)).Require();
        MemberIdentity member = new(joined.Member, joined.Epoch);
        cluster["n2"].Peers.DropsMessages = true; // the node confirms no delivery
        Assert.Equal("a", (await PollAsync(entry, resumes: false)).Value);

        Delivered received = await PollAsync("n1", resumes);
        Error error = await groups.CommitAsync(new("billing", member, [new(received.Partition, received.Offset.Next)]), default);

        Assert.Equal(ErrorCode.None, error.Code);
        Assert.Equal(resumes ? "a" : "b", received.Value);
        Assert.Equal(resumes ? "b" : "a", (await PollAsync("n1", resumes: true)).Value);

        async Task<Delivered> PollAsync(string node, bool resumes)
        {
            PollRequest poll = new("billing", null, 1, 1 << 20, TimeSpan.FromSeconds(5), TimeSpan.FromHours(1))
            {
                Member = member,
                IsResumed = resumes,
            };
            using PollResult result = (await cluster[node].Broker.Api.Groups.PollAsync(poll, default)).Require();
            return Assert.Single(Worker.Read(result));
        }
    }
}
