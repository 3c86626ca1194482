using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Tenants;

namespace GoQueue.Metadata;

/// <summary>Applies API key and ACL commands.</summary>
public sealed partial class MetadataState
{
    private MetadataOutcome AlterAccess(AlterAccessCommand command, long version)
    {
        AccessRegistry access = Image.Access;
        foreach (AccessChange change in command.Changes)
        {
            if (!access.With(change).TryGet(out AccessRegistry? next, out Error error))
            {
                return new MetadataOutcome.Refused(error);
            }

            if (change is AccessChange.AddKey { Key: var key } && !Image.Tenants.Contains(key.Tenant))
            {
                return Refused(
                    ErrorCode.UnknownTenant,
                    $"tenant {key.Tenant} does not exist; create it with `goqueue tenant create {key.Tenant}`"
                );
            }

            access = next;
        }

        TenantRegistry users = Image.Level < FeatureLevel.TenantUsers ? TenantRegistry.Empty : Image.Tenants;
        if (!command.MayLeaveNoAdmin && Image.Access.HasPermanentAdmin(users) && !access.HasPermanentAdmin(users))
        {
            return Refused(
                ErrorCode.PreconditionFailed,
                "no user would keep the admin role through a non-expiring key or an ACL; create another admin first, or force the "
                    + "change"
            );
        }

        if (access != Image.Access)
        {
            Image = Image with { Version = version, Access = access };
        }

        return new MetadataOutcome.AccessAltered(access);
    }
}
