namespace GoQueue.Broker.Groups;

/// <summary>Whether a <see cref="DeclareGroupRequest"/> expects the group to exist.</summary>
public enum DeclareMode
{
    /// <summary>Fails if the group exists.</summary>
    Create,

    /// <summary>Fails unless the group exists.</summary>
    Alter,

    CreateOrUpdate,
}
