using GoQueue.Core;
using GoQueue.Metadata.Access;

namespace GoQueue.Metadata.Commands;

/// <summary>Changes keys and rules, all at once or not at all. Precondition: an admin is left afterwards, if there was one.</summary>
/// <param name="MayLeaveNoAdmin">The precondition does not count: admins come from elsewhere, such as a token issuer.</param>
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

/// <summary>One change of keys or rules. A closed set.</summary>
public abstract record AccessChange
{
    private AccessChange()
    {
    }

    internal abstract Error? Validate();

    /// <summary>Precondition: no key has its id.</summary>
    public sealed record AddKey(AccessKey Key) : AccessChange
    {
        internal override Error? Validate() => Key.Validate();
    }

    /// <summary>The key counts until then, or as long as before when that is shorter. Precondition: it exists.</summary>
    public sealed record ExpireKey(string Id, UnixMillis At) : AccessChange
    {
        internal override Error? Validate() => AccessKey.ValidateId(Id) ?? (At.Value >= 0 ? null : new Error(ErrorCode.InvalidArgument, "the expiry time of the key is invalid"));
    }

    /// <summary>Precondition: the key exists.</summary>
    public sealed record RemoveKey(string Id) : AccessChange
    {
        internal override Error? Validate() => AccessKey.ValidateId(Id);
    }

    /// <summary>The state gives it its id. The same rule once more is fine and changes nothing.</summary>
    public sealed record AddRule(AccessRule Rule) : AccessChange
    {
        internal override Error? Validate() => Rule.Id == 0 ? Rule.Validate() : new Error(ErrorCode.InvalidArgument, "a new ACL must not have an id");
    }

    /// <summary>Precondition: the rule exists.</summary>
    public sealed record RemoveRule(long Id) : AccessChange
    {
        internal override Error? Validate() => Id > 0 ? null : new Error(ErrorCode.InvalidArgument, $"ACL id {Id} is invalid; ids start at 1");
    }
}
