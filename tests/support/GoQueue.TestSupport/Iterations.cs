using System.Globalization;

namespace GoQueue.Testing;

/// <summary>
/// Scales the iteration counts of random tests by the variable <c>GOQUEUE_TEST_PERCENT</c> (default 100). A test that uses this class
/// needs the trait <c>Speed=Scaled</c>, so that <c>make test-slow</c> runs all its iterations.
/// </summary>
public static class Iterations
{
    private static readonly long Percent = long.Parse(
        Environment.GetEnvironmentVariable("GOQUEUE_TEST_PERCENT") ?? "100",
        CultureInfo.InvariantCulture
    );

    /// <summary>Returns the configured share of <paramref name="fullCount"/>, and at least 1.</summary>
    public static int Of(int fullCount) => (int)Math.Clamp(fullCount * Percent / 100, 1, int.MaxValue);
}
