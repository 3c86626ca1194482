using System.Text;
using GoQueue.Cli.Failures;

namespace GoQueue.Cli.Texts;

/// <summary>
/// Converts text to UTF-8 with <c>\n</c> line endings and no byte-order marks (BOMs). The input encoding comes from the BOM, then from the
/// named encoding; otherwise it is UTF-16 if every other byte is zero, or else UTF-8. Invalid bytes cause an error with the line number and
/// are never replaced.
/// </summary>
/// <param name="input">The bytes; not disposed of.</param>
/// <param name="name">The input's name in error messages.</param>
/// <param name="named">The encoding that the user names, strict; null for none.</param>
internal sealed class TextStream(Stream input, string name, Encoding? named = null) : Stream
{
    private const char Mark = '\uFEFF';

    private const int ChunkBytes = 64 << 10;

    // Each byte yields at most one character. The extra space covers a split character and a pending CR from the previous chunk.
    private readonly byte[] bytes = new byte[ChunkBytes];
    private readonly char[] characters = new char[ChunkBytes + 8];
    private readonly byte[] utf8 = new byte[3 * (ChunkBytes + 8)];
    private Encoding? encoding;
    private Decoder? decoder;
    private ReadOnlyMemory<byte> ready;
    private long line = 1;
    private bool isAtLineStart = true;
    private bool isReturnHeld;
    private bool endsLinesWithReturn;
    private bool hasEnded;

    public override bool CanRead => true;

    public override bool CanSeek => false;

    public override bool CanWrite => false;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    /// <exception cref="CommandFailure">The bytes are not text in this encoding.</exception>
    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        while (ready.IsEmpty && !hasEnded)
        {
            int count = await input.ReadAsync(bytes, cancellationToken);
            if (decoder is null)
            {
                // Detecting a BOM needs two bytes. Do not wait after a lone newline, which is an empty line typed at a terminal.
                while (count == 1 && bytes[0] != '\n' && await input.ReadAsync(bytes.AsMemory(1, 1), cancellationToken) == 1)
                {
                    count = 2;
                }

                encoding = EncodingOf(bytes.AsSpan(0, count));
                decoder = encoding.GetDecoder();
            }

            hasEnded = count == 0;
            int length = Clean(characters.AsSpan(0, 1 + Decode(bytes.AsSpan(0, count), characters.AsSpan(1))));
            ready = utf8.AsMemory(0, Encoding.UTF8.GetBytes(characters.AsSpan(0, length), utf8));
        }

        int taken = Math.Min(ready.Length, buffer.Length);
        ready[..taken].CopyTo(buffer);
        ready = ready[taken..];
        return taken;
    }

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override int Read(byte[] buffer, int offset, int count) =>
        throw new NotSupportedException("use ReadAsync: a synchronous read from a terminal or pipe can block indefinitely");

    public override void Flush() => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    private Encoding EncodingOf(ReadOnlySpan<byte> start)
    {
        if (start is [0xFF, 0xFE, ..] or [0xFE, 0xFF, ..])
        {
            return EncodingText.Strict(start[0] == 0xFF ? Encoding.Unicode : Encoding.BigEndianUnicode);
        }

        if (named is not null)
        {
            return named;
        }

        int[] zeros = [0, 0];
        for (int i = 0; i < start.Length; i++)
        {
            zeros[i & 1] += start[i] == 0 ? 1 : 0;
        }

        // Assume UTF-16 if at least three of four characters are below U+0100 (zero high byte) and few other bytes are zero.
        return (zeros[0] * 8 >= start.Length * 3, zeros[1] * 8 >= start.Length * 3) switch
        {
            (false, true) when zeros[0] * 16 <= start.Length => EncodingText.Strict(Encoding.Unicode),
            (true, false) when zeros[1] * 16 <= start.Length => EncodingText.Strict(Encoding.BigEndianUnicode),
            _ => EncodingText.Utf8,
        };
    }

    private int Decode(ReadOnlySpan<byte> part, Span<char> text)
    {
        try
        {
            return decoder!.GetChars(part, text, flush: hasEnded);
        }
        catch (DecoderFallbackException wrong)
        {
            long at = line + part[..Math.Clamp(wrong.Index, 0, part.Length)].Count((byte)'\n');
            string shown = string.Join(' ', (wrong.BytesUnknown ?? []).Select(value => $"0x{value:X2}"));
            throw CommandFailure.Refused(
                $"{name}, line {at} is not valid {encoding!.WebName} ({shown})",
                "specify the encoding, for example --encoding windows-1252 for files from older Windows programs, or send the bytes "
                    + "unchanged with --raw",
                wrong
            );
        }
    }

    /// <summary>
    /// Removes BOMs at line starts (from concatenated files) and normalizes line endings to <c>\n</c>. Returns the new length.
    /// </summary>
    /// <param name="text">The text, preceded by one slot for a pending CR.</param>
    private int Clean(Span<char> text)
    {
        if (line == 1 && isAtLineStart && !text.Contains('\n'))
        {
            // Old Mac programs end lines with a return alone.
            endsLinesWithReturn = text[1..].TrimEnd('\r').Contains('\r');
        }

        int length = 0;
        for (int i = 1; i < text.Length; i++)
        {
            char next = text[i];
            if (isReturnHeld && next != '\n')
            {
                Add(text, endsLinesWithReturn ? '\n' : '\r');
            }

            isReturnHeld = next == '\r';
            if (!isReturnHeld && !(next == Mark && isAtLineStart))
            {
                Add(text, next);
            }
        }

        if (hasEnded && isReturnHeld)
        {
            Add(text, '\n');
        }

        return length;

        void Add(Span<char> target, char next)
        {
            target[length++] = next;
            isAtLineStart = next == '\n';
            line += isAtLineStart ? 1 : 0;
        }
    }
}
