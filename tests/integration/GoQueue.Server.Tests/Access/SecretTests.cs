using System.Net;
using GoQueue.Client;
using GoQueue.Core;
using GoQueue.Metadata.Access;
using GoQueue.Server.Configuration;
using GoQueue.Server.Security.Authentication;

namespace GoQueue.Server.Tests.Access;

/// <summary>Secrets stay out of whatever is written down, and guessing them gets slower.</summary>
public sealed class SecretTests
{
    [Fact]
    public void A_secret_is_in_no_text_but_the_one_for_its_owner()
    {
        ApiKey key = ApiKey.Generate();
        string secret = key.Reveal()[^43..];
        object[] written =
        [
            key,
            key.ToStored("ada", ["admin"], "default", new UnixMillis(1), UnixMillis.None),
            GoQueueCredential.Of(key.Reveal()),
            new GoQueueClientOptions { Address = "localhost", Credential = GoQueueCredential.Of(key.Reveal()) },
        ];

        Assert.All(written, one => Assert.DoesNotContain(secret, one.ToString(), StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("auth.jwt-issuer")]
    [InlineData("auth.jwt-keys")]
    public void An_issuer_URL_with_a_password_is_rejected_and_not_quoted(string option)
    {
        ConfigurationOutcome outcome = ConfigurationLoader.Load(
            ["--set", $"{option}=https://ada:hunter2@issuer.invalid/"],
            new Dictionary<string, string>(StringComparer.Ordinal)
        );

        string problem = Assert.Single(outcome.Problems);
        Assert.Contains("without a user name or password", problem, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", problem, StringComparison.Ordinal);
    }

    [Fact]
    public void What_is_kept_of_a_key_is_salted_and_fits_no_other_key()
    {
        ApiKey key = ApiKey.Generate();
        AccessKey one = key.ToStored("ada", [], "default", new UnixMillis(1), UnixMillis.None);
        AccessKey again = key.ToStored("ada", [], "default", new UnixMillis(1), UnixMillis.None);

        Assert.NotEqual(one.Hash, again.Hash);
        Assert.True(key.Matches(one) && key.Matches(again));
        Assert.False(ApiKey.Generate().Matches(one));
    }

    [Fact]
    public async Task An_address_that_keeps_failing_waits_and_no_other()
    {
        Delays time = new();
        AuthenticationThrottle brake = new(time);
        IPAddress guesser = IPAddress.Parse("10.0.0.1");
        for (int i = 0; i < 13; i++)
        {
            await brake.WaitAsync(guesser, CancellationToken.None);
        }

        Assert.Equal([100, 200, 400, 800, 1600, 3000, 3000, 3000], time.Asked);
        await brake.WaitAsync(IPAddress.Parse("10.0.0.2"), CancellationToken.None);
        Assert.Equal(8, time.Asked.Count);
    }

    /// <summary>Notes how long somebody is to wait, and lets it go on at once.</summary>
    private sealed class Delays : TimeProvider
    {
        public List<int> Asked { get; } = [];

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            if (dueTime != Timeout.InfiniteTimeSpan)
            {
                Asked.Add((int)dueTime.TotalMilliseconds);
            }

            return base.CreateTimer(callback, state, TimeSpan.Zero, period);
        }
    }
}
