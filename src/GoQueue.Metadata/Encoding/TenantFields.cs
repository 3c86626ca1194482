using System.Buffers;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Tenants;

namespace GoQueue.Metadata.Encoding;

/// <summary>Tenants (docs/internals/formats/metadata-commands.md).</summary>
internal static class TenantFields
{
    private enum ChangeKind : byte
    {
        Create = 1,
        Delete = 2,
        SetQuota = 3,
    }

    public static void WriteTenantChange(this IBufferWriter<byte> to, TenantChange change)
    {
        switch (change)
        {
            case TenantChange.Create create:
                to.WriteByte((byte)ChangeKind.Create);
                to.WriteName(create.Name);
                to.WriteInt64(create.At.Value);
                break;
            case TenantChange.Delete delete:
                to.WriteByte((byte)ChangeKind.Delete);
                to.WriteName(delete.Name);
                break;
            case TenantChange.SetQuota set:
                to.WriteByte((byte)ChangeKind.SetQuota);
                to.WriteQuota(set.Subject, set.Quota);
                break;
            default:
                throw new InvariantViolationException($"change {change.GetType().Name} of a tenant has no encoding");
        }
    }

    /// <summary>Reads a tenant change. An unknown kind, or a version that does not match the content, marks the reader as broken.</summary>
    public static TenantChange ReadTenantChange(this ref FieldReader from, short version)
    {
        ChangeKind kind = (ChangeKind)from.ReadByte();
        if (kind == ChangeKind.SetQuota)
        {
            (QuotaSubject subject, Quota quota) = from.ReadQuota();
            if (quota.HasNonTenantUsageLimits(subject) != (version == 2))
            {
                from.Break();
            }

            return new TenantChange.SetQuota(subject, quota);
        }

        if (version != 1)
        {
            from.Break();
        }

        string name = from.ReadName(TenantName.MaxLength);
        switch (kind)
        {
            case ChangeKind.Create:
                return new TenantChange.Create(name, new UnixMillis(from.ReadInt64()));
            case ChangeKind.Delete:
                return new TenantChange.Delete(name);
            default:
                from.Break();
                return new TenantChange.Delete(name);
        }
    }

    public static void WriteTenants(this IBufferWriter<byte> to, TenantRegistry tenants)
    {
        to.WriteInt32(tenants.Count);
        foreach (TenantImage tenant in tenants.All)
        {
            to.WriteName(tenant.Name);
            to.WriteInt64(tenant.Created.Value);
        }
    }

    /// <summary>Returns null if the data is truncated, unsorted or out of range.</summary>
    public static TenantRegistry? ReadTenants(this ref FieldReader from)
    {
        TenantImage[] all = new TenantImage[from.ReadCount(itemSize: 11, TenantRegistry.MaxCount)];
        for (int i = 0; i < all.Length; i++)
        {
            all[i] = new TenantImage(from.ReadName(TenantName.MaxLength), new UnixMillis(from.ReadInt64()));
        }

        return from.IsBroken ? null : TenantRegistry.Of(all);
    }

    public static void WriteQuotas(this IBufferWriter<byte> to, QuotaRegistry quotas)
    {
        to.WriteInt32(quotas.Count);
        foreach ((QuotaSubject subject, Quota quota) in quotas.All)
        {
            to.WriteQuota(subject, quota);
        }
    }

    /// <summary>Returns null if the data is truncated, unsorted or out of range.</summary>
    public static QuotaRegistry? ReadQuotas(this ref FieldReader from)
    {
        QuotaRegistry quotas = QuotaRegistry.Empty;
        QuotaSubject previous = default;
        for (int left = from.ReadCount(itemSize: 13, QuotaRegistry.MaxCount); left > 0; left--)
        {
            (QuotaSubject subject, Quota quota) = from.ReadQuota();
            if (
                from.IsBroken
                || previous.CompareTo(subject) >= 0
                || quota == Quota.None
                || new TenantChange.SetQuota(subject, quota).Validate() is not null
            )
            {
                return null;
            }

            quotas = quotas.With(subject, quota);
            previous = subject;
        }

        return from.IsBroken ? null : quotas;
    }

    public static void WriteCreator(this IBufferWriter<byte> to, Creator creator)
    {
        to.WriteName(creator.User);
        to.WriteName(creator.Client);
    }

    /// <param name="mayBeNone">False if the format omits the field when there is no creator, which makes an empty creator invalid.</param>
    public static Creator ReadCreator(this ref FieldReader from, bool mayBeNone)
    {
        Creator creator = new(from.ReadName(QuotaSubject.MaxLength), from.ReadName(QuotaSubject.MaxLength));
        if (!creator.IsValid || (!mayBeNone && creator == Creator.None))
        {
            from.Break();
        }

        return creator;
    }

    private static void WriteQuota(this IBufferWriter<byte> to, QuotaSubject subject, Quota quota)
    {
        to.WriteByte((byte)subject.Kind);
        to.WriteName(subject.Name);
        to.WriteByte((byte)quota.Limits.Count());
        foreach ((QuotaResource resource, long limit) in quota.Limits)
        {
            to.WriteByte((byte)resource);
            to.WriteInt64(limit);
        }
    }

    /// <summary>Reads a quota. An unknown or unsorted resource, or a zero limit, marks the reader as broken.</summary>
    private static (QuotaSubject Subject, Quota Quota) ReadQuota(this ref FieldReader from)
    {
        QuotaSubject subject = new((QuotaKind)from.ReadByte(), from.ReadName(QuotaSubject.MaxLength));
        Quota quota = Quota.None;
        QuotaResource last = 0;
        for (int left = from.ReadByte(); left > 0 && !from.IsBroken; left--)
        {
            QuotaResource resource = (QuotaResource)from.ReadByte();
            long limit = from.ReadInt64();
            if (resource <= last || !Enum.IsDefined(resource) || limit == 0)
            {
                from.Break();
                break;
            }

            quota = quota.With(resource, limit);
            last = resource;
        }

        return (subject, quota);
    }
}
