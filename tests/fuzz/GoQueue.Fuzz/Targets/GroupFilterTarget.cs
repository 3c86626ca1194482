using System.Text;
using GoQueue.Broker.Delivery.Limits;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Groups.Filters;

namespace GoQueue.Fuzz.Targets;

/// <summary>Filters and rates as users type them. An accepted filter is evaluated on a message made of the same bytes.</summary>
internal sealed class GroupFilterTarget : IFuzzTarget
{
    public string Name => "group-filter";

    public IEnumerable<byte[]> Seeds { get; } =
    [
        """headers.region in ["de", 'fr', null,] && key.startsWith("b2b-")"""u8.ToArray(),
        """!(has(headers.a) || "b" in headers) == false || int(headers["n"]) >= -12 // comment"""u8.ToArray(),
        """priority != "low" && (key < '\u00e4\x41\U0001F600\n' || headers.region.contains("é"))"""u8.ToArray(),
        "((((((((!!!!!!!!true))))))))"u8.ToArray(),
        "0.25 / 10 min"u8.ToArray(),
        "7922816251426433759354395033.5/d"u8.ToArray(),
    ];

    public void Run(ReadOnlySpan<byte> input)
    {
        string text = Encoding.UTF8.GetString(input);
        if (DeliveryRate.Parse("rate", text).TryGet(out DeliveryRate rate, out _))
        {
            Invariant.Check(DeliveryRate.Parse("rate", rate.ToString()).Value == rate, "a formatted rate parses to the same rate");
        }

        if (GroupFilter.Parse(text).TryGet(out GroupFilter? filter, out _))
        {
            using RecordBatchBuilder builder = new();
            builder.TryAppend(
                default,
                input,
                false,
                default,
                true,
                [new("region", input.ToArray()), RecordHeader.OfText("n", "7")],
                int.MaxValue
            );
            using SharedBuffer batch = builder.Build();
            Record record = RecordBatchReader.RecordAt(batch.Span, 0);
            bool negationMatches = GroupFilter.Parse($"!({text}\n)") is { IsOk: true } negated && negated.Value.Matches(record, default);
            Invariant.Check(!(filter.Matches(record, default) && negationMatches), "a filter and its negation never both match");
        }
    }
}

/// <summary>A permit request is rejected or canonical.</summary>
internal sealed class PermitRequestTarget : IFuzzTarget
{
    public string Name => "permit-request";

    public IEnumerable<byte[]> Seeds { get; } =
    [Encode(new PermitRequest(default, default, 5, new PermitUsage(default, 9, 2)) { Wanted = 3 })];

    public void Run(ReadOnlySpan<byte> input) =>
        Invariant.Check(PermitRequest.Read(input) is not { } request || input.SequenceEqual(Encode(request)), "a request is canonical");

    private static byte[] Encode(PermitRequest request)
    {
        using SharedBuffer bytes = request.Encode();
        return bytes.Span.ToArray();
    }
}
