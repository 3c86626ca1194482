namespace GoQueue.Client.Consuming;

/// <summary>A failed replica that a reader temporarily avoids in favor of the leader.</summary>
/// <param name="InSync">
/// The ISR at the time of the failure. An ISR change ends the avoidance, because the replica may have been replaced.
/// </param>
/// <param name="Until">Timestamp of the client's clock.</param>
internal sealed record AvoidedReplica(Uri Address, IReadOnlyList<string> InSync, long Until)
{
    public bool Holds(Uri address, IReadOnlyList<string> inSync, TimeProvider time) =>
        address == Address && time.GetTimestamp() < Until && inSync.SequenceEqual(InSync);
}
