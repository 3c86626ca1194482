using GoQueue.Broker.Composition;
using GoQueue.Broker.Operations;
using GoQueue.Testing;

namespace GoQueue.Broker.Tests.Golden;

/// <summary>Nodes of different releases exchange these bytes. Add lines to <c>operations.txt</c>, and never change one.</summary>
public sealed class OperationTests
{
    [Fact]
    public void The_writers_produce_the_recorded_bytes_and_levels()
    {
        string[] recorded = [.. OperationCodecs.Golden.Select(static line => Format(line.Kind, line.Level, line.Request, line.Response))];
        string[] written =
        [
            .. OperationSamples.All.Select(static one =>
                Format(one.Request.Kind, OperationLevel.Of(one.Request), one.Request.Body, one.Response.Body)
            ),
        ];

        Assert.True(!written.Except(recorded).Any(), $"operations.txt lacks these lines:\n{string.Join('\n', written.Except(recorded))}");
        Assert.Equal(recorded, written);
    }

    [Fact]
    public void The_readers_lose_no_field() => Assert.All(OperationCodecs.Golden, static line =>
        {
            Assert.Equal(line.Request, OperationCodecs.RewriteRequest(line.Kind, line.Request)?.Body.ToArray());
            Assert.Equal(line.Response, OperationCodecs.RewriteResponse(line.Kind, line.Response)?.Body.ToArray());
        });

    [Fact]
    public void Every_kind_has_a_line() =>
        Assert.Empty(Enum.GetValues<OperationKind>().Except(OperationCodecs.Golden.Select(static line => line.Kind)));

    [Fact]
    public void Every_kind_is_documented_with_its_number()
    {
        IEnumerable<string> documented =
            from line in File.ReadLines(Path.Combine(AppContext.BaseDirectory, "operations.md"))
            where line is ['|', ' ', >= '0' and <= '9', ..]
            let cells = line.Replace(" ", "", StringComparison.Ordinal).Split('|')
            from pair in cells[1].Split(',').Zip(cells[2].Split(','))
            select $"{pair.First} {pair.Second.Replace("[", "", StringComparison.Ordinal)}";

        Assert.All(Enum.GetValues<OperationKind>(), kind =>
            Assert.Contains(documented, row => row.StartsWith($"{kind:D} {kind}", StringComparison.OrdinalIgnoreCase))
        );
    }

    private static string Format(OperationKind kind, byte level, ReadOnlyMemory<byte> request, ReadOnlyMemory<byte> response) =>
        $"{kind} {level} {Hex(request)} {Hex(response)}";

    private static string Hex(ReadOnlyMemory<byte> bytes) => bytes.IsEmpty ? "-" : Convert.ToHexStringLower(bytes.Span);
}
