using GoQueue.Broker.Quotas;
using GoQueue.Server.Security.Tenants;
using GoQueue.Server.Tests.Fixtures;

namespace GoQueue.Server.Tests.Access;

public sealed class TenantShareTests
{
    private readonly StoppedTime time = new();
    private readonly WritingTenants writing;
    private readonly TenantShares shares;

    public TenantShareTests()
    {
        writing = new WritingTenants(time);
        shares = new TenantShares(writing, static tenant => tenant != "deleted");
        writing.RecordWrite("loud");
    }

    [Fact]
    public void A_tenant_that_publishes_alone_has_as_much_under_way_as_it_likes()
    {
        TenantShare only = shares.Of("only");
        only.Enter(1_000_000_000);
        only.Enter(1_000_000_000);
        Assert.False(only.IsUsedUp);
    }

    [Fact]
    public void Only_the_share_of_a_deleted_tenant_is_released()
    {
        TenantShare kept = shares.Of("kept");
        TenantShare deleted = shares.Of("deleted");
        shares.Of("new");

        Assert.Same(kept, shares.Of("kept"));
        Assert.NotSame(deleted, shares.Of("deleted"));
    }

    [Fact]
    public void Beside_others_it_has_little_until_they_have_sent_nothing_for_a_while()
    {
        TenantShare loud = shares.Of("loud");
        TenantShare quiet = shares.Of("quiet");
        loud.Enter((int)TenantShares.Bytes);
        quiet.Enter(100);
        Assert.False(loud.IsUsedUp);
        writing.RecordWrite("quiet");
        Assert.True(loud.IsUsedUp);
        Assert.False(quiet.IsUsedUp);

        time.Pass(WritingTenants.SharedWindow);
        Assert.False(loud.IsUsedUp);
    }

    [Fact]
    public async Task All_streams_of_a_tenant_go_on_when_answers_came()
    {
        TenantShare loud = shares.Of("loud");
        loud.Enter((int)TenantShares.Bytes);
        loud.Enter(100);
        writing.RecordWrite("quiet");
        Task[] streams = [loud.WaitAsync(CancellationToken.None).AsTask(), loud.WaitAsync(CancellationToken.None).AsTask()];
        using CancellationTokenSource gone = new();
        Task ended = loud.WaitAsync(gone.Token).AsTask();
        await gone.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => ended);

        loud.Leave(100);
        Assert.DoesNotContain(streams, static stream => stream.IsCompleted);
        loud.Leave((int)TenantShares.Bytes);
        await Task.WhenAll(streams).WaitAsync(TimeSpan.FromMinutes(1));
    }
}
