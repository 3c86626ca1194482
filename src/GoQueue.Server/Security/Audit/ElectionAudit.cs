using System.Threading.Channels;
using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Topics;

namespace GoQueue.Server.Security.Audit;

/// <summary>
/// Writes unclean leader elections, which can lose acknowledged records, to the deciding node's audit log. No request triggers them, so
/// request auditing would miss them.
/// </summary>
internal sealed class ElectionAudit(AuditLog audit, NodeId self, IMetadataLog metadata)
{
    /// <summary>Records an election without blocking.</summary>
    public void Record(PartitionChange change) => _ = WriteAsync(change);

    private async Task WriteAsync(PartitionChange change)
    {
        AuditTrail about = new();
        about.Add(
            $"topic {(metadata.Image.TryGetTopic(change.Partition.Topic, out TopicImage? topic) ? topic.Name : change.Partition.Topic)}"
        );
        about.SetRequest($$"""{"partition":{{change.Partition.Partition.Value}},"leader":"{{change.Leader}}"}""");
        try
        {
            await audit.RecordAsync(new Caller { User = self.Value, Credential = CredentialKind.Node }, "unclean election", about, "ok");
        }
        catch (ChannelClosedException)
        {
            // The node is stopping. GET /v1/admin/events also lists the election.
        }
    }
}
