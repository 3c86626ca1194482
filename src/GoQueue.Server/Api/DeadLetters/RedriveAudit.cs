using System.Threading.Channels;
using GoQueue.Broker.Redriving;
using GoQueue.Metadata.Access;
using GoQueue.Server.Security;
using GoQueue.Server.Security.Audit;

namespace GoQueue.Server.Api.DeadLetters;

/// <summary>
/// Audits the end of each redrive on the node that finished it, because the originating request may have ended long before.
/// </summary>
internal sealed class RedriveAudit(AuditLog audit)
{
    /// <summary>Records the outcome without blocking.</summary>
    public void Ended(Redrive redrive) => _ = WriteAsync(redrive);

    private async Task WriteAsync(Redrive redrive)
    {
        AuditTrail about = new();
        about.Add($"redrive {redrive.Id}");
        about.Add(ResourceKind.Topic, redrive.Topic);
        about.SetRequest(
            $"{redrive.Sent} of {redrive.Letters} messages {(redrive.Choice.IsDiscard ? "discarded" : "sent")}, {redrive.Choice}"
        );
        try
        {
            await audit.RecordAsync(
                new Caller { User = redrive.User, Credential = CredentialKind.Node },
                redrive.Choice.IsDiscard ? "discard" : "redrive",
                about,
                redrive.State == RedriveState.Done ? "ok" : redrive.State.ToString().ToLowerInvariant()
            );
        }
        catch (ChannelClosedException)
        {
            // The node is stopping. The redrive's own state still has the outcome.
        }
    }
}
