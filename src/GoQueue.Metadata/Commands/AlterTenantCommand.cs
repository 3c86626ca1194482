using GoQueue.Core;
using GoQueue.Metadata.Tenants;

namespace GoQueue.Metadata.Commands;

/// <summary>Creates or deletes a tenant, or sets a quota.</summary>
public sealed record AlterTenantCommand(TenantChange Change) : MetadataCommand
{
    public override Error? Validate() => Change.Validate();
}

/// <summary>A change to tenants or quotas; a closed hierarchy.</summary>
public abstract record TenantChange
{
    private TenantChange() { }

    internal abstract Error? Validate();

    /// <summary>
    /// Creates a tenant. Preconditions: the name is unused, and no resource of the default tenant has the new tenant's prefix.
    /// </summary>
    /// <param name="At">The time on the proposer's clock.</param>
    public sealed record Create(string Name, UnixMillis At) : TenantChange
    {
        internal override Error? Validate() =>
            TenantName.Validate(Name)
            ?? (
                Name != TenantName.Default && !At.IsNone
                    ? null
                    : new Error(ErrorCode.InvalidArgument, $"the tenant {TenantName.Default} always exists")
            );
    }

    /// <summary>Deletes a tenant. Preconditions: it exists and owns no resources.</summary>
    public sealed record Delete(string Name) : TenantChange
    {
        internal override Error? Validate() =>
            TenantName.Validate(Name)
            ?? (
                Name != TenantName.Default
                    ? null
                    : new Error(ErrorCode.InvalidArgument, $"the tenant {TenantName.Default} cannot be deleted")
            );
    }

    /// <summary>Sets a quota. Precondition: if the subject is a tenant, it exists. Users and clients need not exist.</summary>
    /// <param name="Quota">The limits. A quota without limits removes the existing quota.</param>
    public sealed record SetQuota(QuotaSubject Subject, Quota Quota) : TenantChange
    {
        internal override Error? Validate() =>
            Subject.Validate()
            ?? Quota.Validate()
            ?? (
                Subject.Kind == QuotaKind.Entity && Quota.Limits.Any(static limit => limit.Key > QuotaResource.ReadRate)
                    ? new Error(ErrorCode.InvalidArgument, "a quota entity can limit only the publish and read rates")
                    : null
            );
    }
}
