using System.Buffers;
using GoQueue.Broker.Delayed;
using GoQueue.Core.Fields;

namespace GoQueue.Broker.Tests.Delayed;

public sealed class LatenessCountsTests
{
    [Fact]
    public void Percentiles_of_several_are_right_to_an_eighth()
    {
        Random random = new(7);
        long[] values = [.. Enumerable.Range(0, 3000).Select(_ => (long)Math.Exp(random.NextDouble() * 20))];
        LatenessHistogram all = new();
        foreach (long[] part in values.Chunk(1000))
        {
            LatenessHistogram counts = new();
            Array.ForEach(part, counts.Add);
            ArrayBufferWriter<byte> written = new();
            counts.Write(written);
            FieldReader reader = new(written.WrittenSpan);
            all.Merge(ref reader);
            Assert.True(reader.IsAtEnd);
        }

        Array.Sort(values);
        foreach (double share in new[] { 0.01, 0.5, 0.99, 1 })
        {
            long exact = values[(int)Math.Ceiling(values.Length * share) - 1];
            Assert.InRange(all.Percentile(share), exact, exact + (exact / 8));
        }

        Assert.Equal(values[^1], all.Max);
        Assert.Equal(0, new LatenessHistogram().Percentile(0.99));
    }
}
