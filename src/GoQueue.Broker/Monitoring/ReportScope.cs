using System.Buffers;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Core.Peers;
using GoQueue.Metadata;

namespace GoQueue.Broker.Monitoring;

/// <summary>Selects the content of a <see cref="NodeReport"/> (docs/internals/protocols/monitoring-reports.md).</summary>
/// <param name="Topics">Null selects all topics.</param>
/// <param name="Groups">The groups whose consumers are listed. Null selects all groups.</param>
internal sealed record ReportScope(TopicId[]? Topics, GroupId[]? Groups)
{
    public static readonly ReportScope All = new(null, null);

    /// <summary>Counts the consumers instead of listing them, so that thousands of idle ones cost almost nothing.</summary>
    public static readonly ReportScope Sample = new(null, []);

    private const int IdBytes = 16;
    private const byte SampleKind = 1;
    private const byte SelectionKind = 2;

    public bool IsSample => ReferenceEquals(this, Sample);

    /// <summary>Returns null for a malformed request.</summary>
    public static ReportScope? Read(ReadOnlySpan<byte> request)
    {
        if (request.Length == IdBytes)
        {
            return new([new TopicId(new Guid(request, bigEndian: true))], null);
        }

        if (request is not [SelectionKind, ..])
        {
            return request.IsEmpty ? All
                : request is [SampleKind] ? Sample
                : null;
        }

        FieldReader from = new(request[1..]);
        ReportScope scope = new(
            Array.ConvertAll(ReadIds(ref from), static id => new TopicId(id)),
            Array.ConvertAll(ReadIds(ref from), static id => new GroupId(id))
        );
        return from.IsAtEnd ? scope : null;
    }

    /// <summary>Asks for more than the scope if the format level cannot express it.</summary>
    public byte[] Write(MetadataImage image)
    {
        if (Topics is null || Groups is null || image.Level < FeatureLevel.GroupIndexes)
        {
            return Topics is [TopicId topic] ? topic.Value.ToByteArray(bigEndian: true)
                : IsSample && image.Level >= FeatureLevel.SampledStatistics ? [SampleKind]
                : [];
        }

        ArrayBufferWriter<byte> to = new();
        to.Write([SelectionKind]);
        to.WriteInt32(Topics.Length);
        Array.ForEach(Topics, one => to.WriteGuid(one.Value));
        to.WriteInt32(Groups.Length);
        Array.ForEach(Groups, one => to.WriteGuid(one.Value));
        return to.WrittenSpan.ToArray();
    }

    private static Guid[] ReadIds(ref FieldReader from)
    {
        Guid[] ids = new Guid[from.ReadCount(IdBytes, int.MaxValue)];
        for (int i = 0; i < ids.Length; i++)
        {
            ids[i] = from.ReadGuid();
        }

        return ids;
    }
}
