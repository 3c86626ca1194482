using System.Threading.Channels;
using GoQueue.Broker.Redriving;
using GoQueue.Metadata.Access;
using GoQueue.Server.Security;
using GoQueue.Server.Security.Audit;

namespace GoQueue.Server.Api.DeadLetters;

/// <summary>Puts the end of each redrive on record, where its node wrote it: who planned it may be long gone.</summary>
internal sealed class RedriveRecord(AuditLog audit)
{
    /// <summary>Returns at once.</summary>
    public void Ended(Redrive redrive) => _ = WriteAsync(redrive);

    private async Task WriteAsync(Redrive redrive)
    {
        AuditTrail about = new();
        about.Add($"redrive {redrive.Id}");
        about.Add(ResourceKind.Topic, redrive.Topic);
        about.Take($"{redrive.Sent} of {redrive.Letters} messages {(redrive.Choice.IsDiscard ? "discarded" : "sent")}, {redrive.Choice}");
        try
        {
            await audit.ActedAsync(new Caller { User = redrive.User, Credential = CredentialKind.Node }, redrive.Choice.IsDiscard ? "discard" : "redrive", about, redrive.State == RedriveState.Done ? "ok" : redrive.State.ToString().ToLowerInvariant());
        }
        catch (ChannelClosedException)
        {
            // The node is stopping. The redrive itself says how it ended.
        }
    }
}
