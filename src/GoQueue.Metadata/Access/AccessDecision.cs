namespace GoQueue.Metadata.Access;

/// <summary>
/// The result of an authorization check and the ACL that determined it. A denial without an ACL means that no ACL allows the operation.
/// </summary>
public readonly record struct AccessDecision(bool IsAllowed, AccessRule? Rule)
{
    /// <summary>True if access is denied, regardless of ACLs, because the resource belongs to another tenant.</summary>
    public bool IsForeign { get; init; }

    public override string ToString() =>
        Rule is null
            ? IsAllowed
                ? "allowed: authentication is off"
                : IsForeign
                    ? "denied: the resource belongs to another tenant"
                    : "denied: no ACL allows it"
            : $"{(IsAllowed ? "allowed" : "denied")}: {(Rule.Id == 0 ? "built in" : $"ACL {Rule.Id}")}: {Rule}";
}
