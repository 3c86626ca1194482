namespace GoQueue.Metadata.Access;

/// <summary>
/// The operations on a resource. An ACL names one or more; a request needs one. The numbers are part of the stored format.
/// </summary>
[Flags]
public enum AccessActions : short
{
    None = 0,

    /// <summary>View a resource, its settings and its statistics. Implied by every other permission.</summary>
    Describe = 1,

    /// <summary>Write messages to a topic, or use a transactional id.</summary>
    Publish = 2,

    /// <summary>Read messages from a topic, or consume as part of a group and commit its offsets.</summary>
    Consume = 4,

    Create = 8,

    /// <summary>Change settings, pause a group or reset its offsets, or end a transaction on behalf of its producer.</summary>
    Alter = 16,

    Delete = 32,

    All = Describe | Publish | Consume | Create | Alter | Delete,
}
