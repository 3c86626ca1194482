using System.Diagnostics;
using System.Globalization;
using System.Net.Sockets;
using GoQueue.Harness;

namespace GoQueue.Chaos.Nemesis;

/// <summary>
/// Makes a node's wall clock jump or drift, leaving its monotonic clock intact (<see cref="WallClock"/>). Verified through the HTTP Date
/// header.
/// </summary>
/// <param name="jump">Null selects up to ten minutes in either direction.</param>
internal sealed class ClockFault(TestBed bed, Random random, bool isDrift, TimeSpan? jump = null) : Fault
{
    private const string Right = "+0 x1.0";
    private const int MaxSeconds = 600;
    private static readonly TimeSpan Enough = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan MaxUntilRight = TimeSpan.FromSeconds(15);
    private readonly HttpClient http = new() { Timeout = TimeSpan.FromSeconds(2) };
    private TestNodeResources? victim;
    private string shown = Right;

    public override bool IsHidden => victim is not null && bed.IsTaken(victim.Node.Id);

    /// <summary>Initializes the clock file with no skew, before the node starts.</summary>
    public static void Prepare(string file) => File.WriteAllText(file, Right + "\n");

    public override Task BeginAsync(CancellationToken cancellationToken)
    {
        // The node is not reserved, so other faults may hit it while its clock is skewed.
        victim = bed.Nodes[random.Next(bed.Nodes.Count)];
        int seconds = (int?)jump?.TotalSeconds ?? (random.Next(30, MaxSeconds) * (random.Next(2) == 0 ? 1 : -1));
        shown = isDrift ? (random.Next(2) == 0 ? "+0 x3.0" : "+0 x0.3") : string.Create(CultureInfo.InvariantCulture, $"{seconds:+0;-0}");
        Target = $"{victim.Node.Id} {shown}";
        File.WriteAllText(victim.ClockFile!, shown + "\n");
        return Task.CompletedTask;
    }

    public override async Task<string?> VerifyEffectAsync(CancellationToken cancellationToken)
    {
        TimeSpan? off = await OffAsync(victim!, cancellationToken);
        return off is null ? $"{victim!.Node.Id} does not respond, so its clock cannot be read"
            : off.Value.Duration() >= Enough ? null
            : $"the clock of {victim!.Node.Id} is off by {off.Value.TotalSeconds:0.0} s only";
    }

    /// <summary>Returns when the clock is right again: the library reads its file once a second at most.</summary>
    public override async Task EndAsync(CancellationToken cancellationToken)
    {
        using HttpClient last = http;
        if (victim is null)
        {
            return;
        }

        File.WriteAllText(victim.ClockFile!, Right + "\n");
        long written = Stopwatch.GetTimestamp();
        while (await OffAsync(victim, cancellationToken) is { } off && off.Duration() >= Enough)
        {
            if (Stopwatch.GetElapsedTime(written) > MaxUntilRight)
            {
                throw new HarnessException($"the clock of {victim.Node.Id} is still off by {off.TotalSeconds:0.0} s");
            }

            await Task.Delay(100, cancellationToken);
        }
    }

    /// <summary>Returns the node's clock skew, or null if it does not respond. A starting node takes its clock from the file.</summary>
    private async Task<TimeSpan?> OffAsync(TestNodeResources resources, CancellationToken cancellationToken)
    {
        try
        {
            using HttpResponseMessage response = await http.GetAsync(
                new Uri(resources.Node.Ports.HttpAddress, "/health"),
                cancellationToken
            );
            return (response.Headers.Date ?? DateTimeOffset.UtcNow) - DateTimeOffset.UtcNow;
        }
        catch (Exception silent) when (silent is HttpRequestException or SocketException or TaskCanceledException)
        {
            return null;
        }
    }
}
