using System.Text;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Texts;

namespace GoQueue.Cli.Tests.Texts;

/// <summary>Text as Windows, old Macs, spreadsheets and joined files have it.</summary>
public sealed class TextStreamTests
{
    private const string Clean = "Zürich\t1\nBern\t2\n";

    public static TheoryData<string, byte[]> SameText =>
        new()
        {
            { "UTF-8", Encoding.UTF8.GetBytes(Clean) },
            { "with a mark", [.. Encoding.UTF8.Preamble, .. Encoding.UTF8.GetBytes(Clean)] },
            { "with Windows line ends", Encoding.UTF8.GetBytes(Clean.Replace("\n", "\r\n", StringComparison.Ordinal)) },
            { "with old Mac line ends", Encoding.UTF8.GetBytes(Clean.Replace('\n', '\r')) },
            {
                "two files joined, each with a mark",
                [.. Encoding.UTF8.Preamble, .. "Zürich\t1\r\n"u8, .. Encoding.UTF8.Preamble, .. "Bern\t2\n"u8]
            },
            {
                "UTF-16 with a mark",
                [.. Encoding.Unicode.Preamble, .. Encoding.Unicode.GetBytes(Clean.Replace("\n", "\r\n", StringComparison.Ordinal))]
            },
            { "UTF-16 without a mark", Encoding.Unicode.GetBytes(Clean) },
            { "UTF-16, high byte first", [.. Encoding.BigEndianUnicode.Preamble, .. Encoding.BigEndianUnicode.GetBytes(Clean)] },
            { "the same without a mark", Encoding.BigEndianUnicode.GetBytes(Clean) },
        };

    [Theory]
    [MemberData(nameof(SameText))]
    public async Task However_a_text_is_saved_it_reads_the_same(string how, byte[] bytes)
    {
        Assert.Equal((how, Clean), (how, await ReadAsync(new MemoryStream(bytes))));
        Assert.Equal((how, Clean), (how, await ReadAsync(new Drops(bytes))));
    }

    [Theory]
    [InlineData("")]
    [InlineData("\n")]
    [InlineData("\n\n")]
    [InlineData("no end")]
    [InlineData("50%\r100%\n")]
    [InlineData("a\0b\n")]
    [InlineData("in the \uFEFF middle\n")]
    public async Task What_is_no_line_end_and_no_mark_stays(string text) =>
        Assert.Equal(text, await ReadAsync(new MemoryStream(Encoding.UTF8.GetBytes(text))));

    [Theory]
    [InlineData("windows-1252")]
    [InlineData("cp1252")]
    [InlineData("1252")]
    [InlineData("Latin1")]
    [InlineData("ISO_8859-1")]
    public async Task A_named_encoding_is_used(string name)
    {
        Assert.True(EncodingText.TryParse(name, out Encoding? encoding));
        Assert.Equal("café\n", await ReadAsync(new MemoryStream([.. "caf"u8, 0xE9, (byte)'\n']), encoding));
    }

    [Fact]
    public async Task Bytes_that_are_no_text_are_refused_with_their_line()
    {
        CommandFailure failure = await Assert.ThrowsAsync<CommandFailure>(() =>
            ReadAsync(new MemoryStream([.. "tea\nmilk\ncaf"u8, 0xE9, (byte)'\n']))
        );

        Assert.Equal("names.txt, line 3 is not valid utf-8 (0xE9)", failure.Message);
        Assert.Contains("--encoding windows-1252", failure.Next, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_long_text_is_whole_wherever_it_is_cut()
    {
        string text = string.Concat(Enumerable.Range(0, 30_000).Select(i => $"{i} naïve 日本 😀\r\n"));

        Assert.Equal(
            text.Replace("\r", string.Empty, StringComparison.Ordinal),
            await ReadAsync(new MemoryStream(Encoding.UTF8.GetBytes(text)))
        );
        Assert.Equal(
            text.Replace("\r", string.Empty, StringComparison.Ordinal),
            await ReadAsync(new MemoryStream([0xFF, 0xFE, .. Encoding.Unicode.GetBytes(text)]))
        );
    }

    private static async Task<string> ReadAsync(Stream bytes, Encoding? named = null)
    {
        using MemoryStream text = new();
        await new TextStream(bytes, "names.txt", named).CopyToAsync(text);
        return Encoding.UTF8.GetString(text.ToArray());
    }

    /// <summary>Hands out three bytes at a time, so that characters and line ends are cut.</summary>
    private sealed class Drops(byte[] content) : MemoryStream(content)
    {
        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            base.ReadAsync(buffer[..Math.Min(buffer.Length, Position == 0 ? 16 : 3)], cancellationToken);
    }
}
