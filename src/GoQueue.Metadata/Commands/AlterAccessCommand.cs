using GoQueue.Core;
using GoQueue.Metadata.Access;

namespace GoQueue.Metadata.Commands;

/// <summary>Changes API keys and ACLs atomically. Precondition: the change does not remove the last admin.</summary>
/// <param name="MayLeaveNoAdmin">Skips the precondition because admins come from an external source, such as a token issuer.</param>
public sealed record AlterAccessCommand(IReadOnlyList<AccessChange> Changes, bool MayLeaveNoAdmin) : MetadataCommand
{
    public const int MaxChanges = 1000;

    public override Error? Validate()
    {
        if (Changes.Count is 0 or > MaxChanges)
        {
            return new Error(ErrorCode.InvalidArgument, $"an access change must have 1 to {MaxChanges} entries, not {Changes.Count}");
        }

        foreach (AccessChange change in Changes)
        {
            if (change.Validate() is { } wrong)
            {
                return wrong;
            }
        }

        return null;
    }
}

/// <summary>One change to API keys or ACLs; a closed hierarchy.</summary>
public abstract record AccessChange
{
    private AccessChange() { }

    internal abstract Error? Validate();

    /// <summary>Adds a key. Precondition: its id is unused.</summary>
    public sealed record AddKey(AccessKey Key) : AccessChange
    {
        internal override Error? Validate() => Key.Validate();
    }

    /// <summary>Sets a key's expiry time, unless the key already expires earlier. Precondition: the key exists.</summary>
    public sealed record ExpireKey(string Id, UnixMillis At) : AccessChange
    {
        internal override Error? Validate() =>
            AccessKey.ValidateId(Id)
            ?? (At.Value >= 0 ? null : new Error(ErrorCode.InvalidArgument, "the expiry time of the key is invalid"));
    }

    /// <summary>Removes a key. Precondition: the key exists.</summary>
    public sealed record RemoveKey(string Id) : AccessChange
    {
        internal override Error? Validate() => AccessKey.ValidateId(Id);
    }

    /// <summary>Adds an ACL, whose id the state machine assigns. Adding an identical ACL is a no-op.</summary>
    public sealed record AddRule(AccessRule Rule) : AccessChange
    {
        internal override Error? Validate() =>
            Rule.Id == 0 ? Rule.Validate() : new Error(ErrorCode.InvalidArgument, "a new ACL must not have an id");
    }

    /// <summary>Removes an ACL. Precondition: the ACL exists.</summary>
    public sealed record RemoveRule(long Id) : AccessChange
    {
        internal override Error? Validate() =>
            Id > 0 ? null : new Error(ErrorCode.InvalidArgument, $"ACL id {Id} is invalid; ids start at 1");
    }
}
