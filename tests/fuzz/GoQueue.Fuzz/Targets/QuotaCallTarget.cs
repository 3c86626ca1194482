using GoQueue.Broker.Quotas;
using GoQueue.Core;
using GoQueue.Metadata.Tenants;

namespace GoQueue.Fuzz.Targets;

/// <summary>What nodes tell the one that counts for a quota: refused, or canonical.</summary>
internal sealed class QuotaCallTarget : IFuzzTarget
{
    private static readonly QuotaCall Example = new(
        QuotaCallKind.Report,
        [
            new(new QuotaSubject(QuotaKind.Tenant, "acme"), QuotaResource.StoredBytes, 1 << 20),
            new(new QuotaSubject(QuotaKind.Client, "acme/importer"), QuotaResource.PublishRate, 7),
        ]
    );

    public string Name => "quota-call";

    public IEnumerable<byte[]> Seeds { get; } = [Bytes(Example.Write()), Bytes(QuotaCall.WriteResponse([5, 6]))];

    public void Run(ReadOnlySpan<byte> input)
    {
        if (QuotaCall.Read(input) is { } call)
        {
            Invariant.Check(input.SequenceEqual(Bytes(call.Write())), "a call is written back the same");
        }

        if (Example.ReadResponse(input) is { } numbers)
        {
            Invariant.Check(input.SequenceEqual(Bytes(QuotaCall.WriteResponse(numbers))), "an answer is written back the same");
        }
    }

    private static byte[] Bytes(SharedBuffer buffer)
    {
        using (buffer)
        {
            return buffer.Span.ToArray();
        }
    }
}
