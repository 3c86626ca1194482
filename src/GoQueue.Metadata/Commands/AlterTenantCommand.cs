using GoQueue.Core;
using GoQueue.Metadata.Tenants;

namespace GoQueue.Metadata.Commands;

/// <summary>Makes, deletes or limits a tenant.</summary>
public sealed record AlterTenantCommand(TenantChange Change) : MetadataCommand
{
    public override Error? Validate() => Change.Validate();
}

/// <summary>A closed set.</summary>
public abstract record TenantChange
{
    private TenantChange()
    {
    }

    internal abstract Error? Validate();

    /// <summary>Preconditions: there is none of the name, and nothing of the default tenant has a name that would be the new one's.</summary>
    /// <param name="At">The proposer's clock.</param>
    public sealed record Create(string Name, UnixMillis At) : TenantChange
    {
        internal override Error? Validate() =>
            TenantName.Validate(Name) ?? (Name != TenantName.Default && !At.IsNone ? null : new Error(ErrorCode.InvalidArgument, $"the tenant {TenantName.Default} always exists"));
    }

    /// <summary>Preconditions: it exists, and nothing is left of it.</summary>
    public sealed record Delete(string Name) : TenantChange
    {
        internal override Error? Validate() =>
            TenantName.Validate(Name) ?? (Name != TenantName.Default ? null : new Error(ErrorCode.InvalidArgument, $"the tenant {TenantName.Default} cannot be deleted"));
    }

    /// <summary>Precondition: a tenant exists. Users and clients need not.</summary>
    /// <param name="Quota">Without any limit it takes the quota away.</param>
    public sealed record SetQuota(QuotaSubject Subject, Quota Quota) : TenantChange
    {
        internal override Error? Validate() => Subject.Validate() ?? Quota.Validate();
    }
}
