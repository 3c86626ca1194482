using System.Text;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Produce;
using GoQueue.Cli.Texts;

namespace GoQueue.Cli.Tests.Produce;

/// <summary>Tables as spreadsheets and people save them.</summary>
public sealed class TableRowsTests
{
    private const string Clean = "sku,price,since\nA-1,12.50,2026-01-31\nB-2,7,2026-02-13\n";

    private static readonly string[] Expected = ["""A-1: {"sku":"A-1","price":"12.50","since":"2026-01-31"}""", """B-2: {"sku":"B-2","price":"7","since":"2026-02-13"}"""];

    [Theory]
    [InlineData("as it is", Clean)]
    [InlineData("semicolons", "sku;price;since\nA-1;12.50;2026-01-31\nB-2;7;2026-02-13\n")]
    [InlineData("tabs", "sku\tprice\tsince\nA-1\t12.50\t2026-01-31\nB-2\t7\t2026-02-13\n")]
    [InlineData("Windows line ends", "sku,price,since\r\nA-1,12.50,2026-01-31\r\nB-2,7,2026-02-13\r\n")]
    [InlineData("no last line end", "sku,price,since\nA-1,12.50,2026-01-31\nB-2,7,2026-02-13")]
    [InlineData("everything quoted", "\"sku\",\"price\",\"since\"\n\"A-1\",\"12.50\",\"2026-01-31\"\n\"B-2\",\"7\",\"2026-02-13\"\n")]
    [InlineData("blanks after separators", "sku, price, since\nA-1, 12.50, 2026-01-31\nB-2, 7, 2026-02-13\n")]
    [InlineData("a line for Excel", "sep=;\nsku;price;since\nA-1;12.50;2026-01-31\nB-2;7;2026-02-13\n")]
    [InlineData("an empty column", "sku,price,since,\nA-1,12.50,2026-01-31,\nB-2,7,2026-02-13,\n")]
    [InlineData("separators after the last cell", "sku,price,since\nA-1,12.50,2026-01-31,\nB-2,7,2026-02-13,\n")]
    [InlineData("empty rows", "\nsku,price,since\n\nA-1,12.50,2026-01-31\n  \n,,\nB-2,7,2026-02-13\n,,\n\n")]
    public async Task However_a_table_is_saved_its_rows_are_the_same(string how, string text) => Assert.Equal((how, string.Join('\n', Expected)), (how, string.Join('\n', await ReadAsync(text, "SKU"))));

    [Theory]
    [InlineData("line 1 has no column 'sku' (--key-column); the columns are Prices of 2026", "Prices of 2026\n\n" + Clean)]
    [InlineData("line 2 has '7' in column 3, which has no name", "sku,price\nA-1,12,7\n")]
    [InlineData("line 3 has no key: column 'sku' is empty", "sku,price\nA-1,12\n,12\n")]
    [InlineData("line 1 has two columns named 'price'", "sku,price,Price\n")]
    public async Task What_is_not_clear_is_refused_with_its_line(string expected, string text)
    {
        CommandFailure failure = await Assert.ThrowsAsync<CommandFailure>(() => ReadAsync(text, "sku"));
        Assert.StartsWith(expected, failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Cells_stay_text()
    {
        Assert.Equal(
            ["""-: {"name":"007","note":"5\" pipe, \"new\"\nsecond line","size":"12,5"}"""],
            await ReadAsync("name;note;size\n007;\"5\"\" pipe, \"\"new\"\"\r\nsecond line\";12,5\n", null));
    }

    private static async Task<List<string>> ReadAsync(string text, string? keyColumn)
    {
        List<string> messages = [];
        await foreach (OutgoingMessage message in new TableRows(new InputFiles([], new MemoryStream(Encoding.UTF8.GetBytes(text))), keyColumn, idColumn: null).ReadAsync(CancellationToken.None))
        {
            messages.Add($"{(message.Key is { } key ? Encoding.UTF8.GetString(key.Span) : "-")}: {Encoding.UTF8.GetString(message.Value!.Value.Span)}");
        }

        return messages;
    }
}
