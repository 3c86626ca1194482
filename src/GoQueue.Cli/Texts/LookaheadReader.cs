namespace GoQueue.Cli.Texts;

/// <summary>
/// Lets a caller examine the start of a text, even from a pipe, and then read the whole text. Reads are asynchronous only.
/// </summary>
/// <param name="input">Not disposed by this reader.</param>
internal sealed class LookaheadReader(TextReader input) : TextReader
{
    private const int MaxLookahead = 4 << 20;

    private readonly Queue<char> peeked = new();
    private readonly char[] next = new char[1];

    /// <summary>Returns the first character that has not been peeked, or null at the end of the text or of the lookahead.</summary>
    public async ValueTask<char?> PeekNextAsync(CancellationToken cancel)
    {
        if (peeked.Count == MaxLookahead || await input.ReadAsync(next, cancel) == 0)
        {
            return null;
        }

        peeked.Enqueue(next[0]);
        return next[0];
    }

    public override Task<int> ReadAsync(char[] buffer, int index, int count) =>
        ReadAsync(buffer.AsMemory(index, count), CancellationToken.None).AsTask();

    public override ValueTask<int> ReadAsync(Memory<char> buffer, CancellationToken cancellationToken = default)
    {
        int count = Math.Min(buffer.Length, peeked.Count);
        foreach (ref char target in buffer.Span[..count])
        {
            target = peeked.Dequeue();
        }

        return count > 0 ? new(count) : input.ReadAsync(buffer, cancellationToken);
    }
}
