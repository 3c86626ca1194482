namespace GoQueue.Broker.Groups;

/// <param name="Member">Id given by the server when joining.</param>
/// <param name="Epoch">The newest member epoch it was told; fences it once it lost its place (G5).</param>
public sealed record MemberIdentity(string Member, int Epoch);
