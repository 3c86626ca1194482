using GoQueue.Cli.Failures;

namespace GoQueue.Cli.Texts;

/// <summary>
/// Splits a stream at a delimiter. Preserves all other bytes (CR, NUL, invalid UTF-8) and empty pieces. The last piece may lack the
/// delimiter; an empty stream has no pieces.
/// </summary>
internal sealed class DelimitedReader(Stream input, byte delimiter, int maxBytes)
{
    private const int FirstBufferBytes = 64 << 10;

    private byte[] buffer = new byte[FirstBufferBytes];
    private int start;
    private int end;
    private bool ended;

    /// <summary>The piece without its delimiter; valid until the next read.</summary>
    public ReadOnlyMemory<byte> Current { get; private set; }

    /// <summary>Number of the current piece, from 1.</summary>
    public long Number { get; private set; }

    /// <summary>
    /// Advances to the next piece, or returns false at the end. Cancellation works even while a terminal or pipe read is blocked.
    /// </summary>
    /// <exception cref="CommandFailure">The piece is larger than a message may be.</exception>
    public async ValueTask<bool> ReadAsync(CancellationToken cancel)
    {
        int searched = 0;
        while (true)
        {
            int found = buffer.AsSpan(start + searched, end - start - searched).IndexOf(delimiter);
            if (found >= 0)
            {
                Take(searched + found, skip: 1);
                return true;
            }

            searched = end - start;
            if (ended)
            {
                bool rest = searched > 0;
                Take(searched, skip: 0);
                return rest;
            }

            if (searched > maxBytes)
            {
                throw CommandFailure.Refused(
                    $"message {Number + 1} is longer than {maxBytes} bytes",
                    "send it with --file, split it, or check that the input uses the expected delimiter"
                );
            }

            EnsureBufferSpace();
            int read = await WaitForAsync(cancel);
            end += read;
            ended = read == 0;
        }
    }

    // A read from a pipe or terminal cannot be cancelled, so it is abandoned.
    private async ValueTask<int> WaitForAsync(CancellationToken cancel)
    {
        ValueTask<int> reading = input.ReadAsync(buffer.AsMemory(end), cancel);
        return reading.IsCompletedSuccessfully ? reading.Result : await reading.AsTask().WaitAsync(cancel);
    }

    private void Take(int length, int skip)
    {
        Current = buffer.AsMemory(start, length);
        start += length + skip;
        Number += length + skip > 0 ? 1 : 0;
    }

    private void EnsureBufferSpace()
    {
        int length = end - start;
        byte[] target = length > buffer.Length / 2 ? new byte[buffer.Length * 2] : buffer;
        if (target != buffer || start > 0)
        {
            buffer.AsSpan(start, length).CopyTo(target);
            (buffer, start, end) = (target, 0, length);
        }
    }
}
