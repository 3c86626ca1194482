namespace GoQueue.Metadata.Access;

/// <summary>The operation of a Kafka ACL. The numbers are Kafka's, and are part of the stored format.</summary>
public enum AclOperation : byte
{
    None = 0,
    All = 2,
    Read = 3,
    Write = 4,
    Create = 5,
    Delete = 6,
    Alter = 7,
    Describe = 8,
    ClusterAction = 9,
    DescribeConfigs = 10,
    AlterConfigs = 11,
    IdempotentWrite = 12,
    CreateTokens = 13,
    DescribeTokens = 14,
    TwoPhaseCommit = 15,
}

/// <summary>Relates Kafka's operations to the native actions.</summary>
public static class AclOperations
{
    /// <summary>Returns the action that a role or a native ACL must allow for the operation.</summary>
    public static AccessActions ToAction(this AclOperation operation) =>
        operation switch
        {
            AclOperation.All => AccessActions.All,
            AclOperation.Read => AccessActions.Consume,
            AclOperation.Write or AclOperation.IdempotentWrite or AclOperation.TwoPhaseCommit => AccessActions.Publish,
            AclOperation.Create or AclOperation.CreateTokens => AccessActions.Create,
            AclOperation.Delete => AccessActions.Delete,
            AclOperation.Alter or AclOperation.AlterConfigs or AclOperation.ClusterAction => AccessActions.Alter,
            AclOperation.Describe or AclOperation.DescribeConfigs or AclOperation.DescribeTokens => AccessActions.Describe,
            _ => AccessActions.None,
        };

    /// <summary>Returns the operation that corresponds to a single action or to all actions; otherwise None.</summary>
    public static AclOperation ToOperation(this AccessActions action) =>
        action switch
        {
            AccessActions.All => AclOperation.All,
            AccessActions.Consume => AclOperation.Read,
            AccessActions.Publish => AclOperation.Write,
            AccessActions.Create => AclOperation.Create,
            AccessActions.Delete => AclOperation.Delete,
            AccessActions.Alter => AclOperation.Alter,
            AccessActions.Describe => AclOperation.Describe,
            _ => AclOperation.None,
        };

    /// <summary>Whether an ACL that allows <paramref name="allowed"/> implicitly allows <paramref name="requested"/>.</summary>
    internal static bool Implies(this AclOperation allowed, AclOperation requested) =>
        (allowed, requested)
            is
                (AclOperation.Read or AclOperation.Write or AclOperation.Delete or AclOperation.Alter, AclOperation.Describe)
                or
                (AclOperation.AlterConfigs, AclOperation.DescribeConfigs);
}
