namespace GoQueue.Metadata.Access;

/// <summary>Whether something may be done, and which rule says so; no rule means that nothing allows it.</summary>
public readonly record struct AccessDecision(bool IsAllowed, AccessRule? Rule)
{
    /// <summary>It is another tenant's, whatever rules say.</summary>
    public bool IsForeign { get; init; }

    public override string ToString() => Rule is null
        ? IsAllowed ? "allowed: authentication is off" : IsForeign ? "denied: the resource belongs to another tenant" : "denied: no ACL allows it"
        : $"{(IsAllowed ? "allowed" : "denied")}: {(Rule.Id == 0 ? "built in" : $"rule {Rule.Id}")}: {Rule}";
}
