using System.Text;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Produce;
using GoQueue.Cli.Texts;

namespace GoQueue.Cli.Tests.Produce;

/// <summary>Tables as spreadsheets and people save them.</summary>
public sealed class TableRowsTests
{
    private const string Clean = "sku,price,since\nA-1,12.50,2026-01-31\nB-2,7,2026-02-13\n";

    private static readonly string[] Expected =
    [
        """A-1: {"sku":"A-1","price":"12.50","since":"2026-01-31"}""",
        """B-2: {"sku":"B-2","price":"7","since":"2026-02-13"}""",
    ];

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
    public async Task However_a_table_is_saved_its_rows_are_the_same(string how, string text) =>
        Assert.Equal((how, string.Join('\n', Expected)), (how, string.Join('\n', await ReadAsync(text, "SKU"))));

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

    [Theory]
    [InlineData("sku\tname\nA-1\tDesk lamp\n   \nA-2\tChair\n", """{"sku":"A-1","name":"Desk lamp"}""")]
    [InlineData("sku;name\r\nA-1\r\nA-2;Chair, red\r\n", """{"sku":"A-1","name":""}""")]
    [InlineData("sku\ttags, a, b\nA-1\tred, big, new\n", """{"sku":"A-1","tags, a, b":"red, big, new"}""")]
    [InlineData("sku;price, net\nA-1;12,5\n", """{"sku":"A-1","price, net":"12,5"}""")]
    [InlineData("sku,in|out\nA-1,7\n", """{"sku":"A-1","in|out":"7"}""")]
    [InlineData("sku,\tsize\nA-1,\t5\" pipe\n", """{"sku":"A-1","size":"5\" pipe"}""")]
    [InlineData("sku , size\n \"A-1\" , \"5, 6\" \n", """{"sku":"A-1","size":"5, 6"}""")]
    [InlineData("\n;;\n\"a,\"\"\nb\";sku\n1,5;A-1\n", """{"a,\"\nb":"1,5","sku":"A-1"}""")]
    public async Task Detects_the_separator_from_the_header_row(string text, string first) =>
        Assert.Equal($"A-1: {first}", (await ReadAsync(text, "sku"))[0]);

    [Theory]
    [InlineData("the separator of standard input is ambiguous", "a,b;c\n1,2;3\n")]
    [InlineData("line 3 appears to be separated by ';'", "Prices\n\nsku;price\nA-1;12\n")]
    [InlineData("line 2 appears to be separated by tabs", "Prices, 2026\nsku\tprice\nA-1\t12\n")]
    [InlineData("line 3 has a cell that starts with a quote", "sku,name\n\nA-1,\"Desk\nA-2,Chair\n")]
    [InlineData("line 4 repeats the header row", Clean + Clean)]
    public async Task Rejects_a_table_that_would_be_garbled(string expected, string text)
    {
        CommandFailure failure = await Assert.ThrowsAsync<CommandFailure>(() => ReadAsync(text, null));
        Assert.StartsWith(expected, failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Tsv_and_an_explicit_separator_disable_detection()
    {
        Assert.Equal(["""-: {"tags":"red, big"}"""], await ReadAsync("tags\nred, big\n", null, isTsv: true));
        Assert.Equal(["""-: {"a,b":"1,2","c":"3"}"""], await ReadAsync("a,b;c\n1,2;3\n", null, separator: ';'));
        CommandFailure failure = await Assert.ThrowsAsync<CommandFailure>(() => ReadAsync(Clean, null, isTsv: true));
        Assert.Equal("line 1 appears to be separated by ',', not by tabs", failure.Message);
    }

    [Fact]
    public async Task Cells_stay_text()
    {
        Assert.Equal(
            ["""-: {"name":"007","note":"5\" pipe, \"new\"\nsecond line","size":"12,5"}"""],
            await ReadAsync("name;note;size\n007;\"5\"\" pipe, \"\"new\"\"\r\nsecond line\";12,5\n", null)
        );
    }

    private static async Task<List<string>> ReadAsync(string text, string? keyColumn, bool isTsv = false, char? separator = null)
    {
        List<string> messages = [];
        InputFiles files = new([], new MemoryStream(Encoding.UTF8.GetBytes(text)));
        TableRows rows = new(files, keyColumn, idColumn: null) { IsTsv = isTsv, Separator = separator };
        await foreach (OutgoingMessage message in rows.ReadAsync(CancellationToken.None))
        {
            messages.Add(
                $"{(message.Key is { } key ? Encoding.UTF8.GetString(key.Span) : "-")}: {Encoding.UTF8.GetString(message.Value!.Value.Span)}"
            );
        }

        return messages;
    }
}
