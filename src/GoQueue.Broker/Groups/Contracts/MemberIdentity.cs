namespace GoQueue.Broker.Groups;

/// <param name="Member">Id given by the server when joining.</param>
/// <param name="Epoch">The latest epoch that the member received. Used to fence it after eviction (G5).</param>
public sealed record MemberIdentity(string Member, int Epoch);
