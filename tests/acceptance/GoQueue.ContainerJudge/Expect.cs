namespace GoQueue.ContainerJudge;

internal static class Expect
{
    /// <exception cref="InvalidOperationException">It does not hold.</exception>
    public static void That(bool holds, string what)
    {
        if (!holds)
        {
            throw new InvalidOperationException($"expected: {what}");
        }
    }
}
