using System.Buffers;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Commands;

namespace GoQueue.Metadata.Encoding;

/// <summary>Encodes API keys and ACLs (docs/internals/formats/metadata-commands.md).</summary>
internal static class AccessFields
{
    private const int SmallestKey = 2 + AccessKey.IdLength + 4 + 4 + 2 + 8 + 8 + 4 + AccessKey.SaltLength + 4 + AccessKey.HashLength + 4;
    private const int SmallestRule = 8 + 1 + 4 + 1 + 2 + 1 + 2 + 1 + 4;

    private const int DeniedFlag = 1;
    private const int KafkaFlag = 2;

    private enum ChangeKind : byte
    {
        AddKey = 1,
        ExpireKey = 2,
        RemoveKey = 3,
        AddRule = 4,
        RemoveRule = 5,
    }

    public static void WriteAccessChanges(this IBufferWriter<byte> to, AlterAccessCommand alter)
    {
        to.WriteBoolean(alter.MayLeaveNoAdmin);
        to.WriteInt32(alter.Changes.Count);
        foreach (AccessChange change in alter.Changes)
        {
            switch (change)
            {
                case AccessChange.AddKey add:
                    to.WriteByte((byte)ChangeKind.AddKey);
                    to.WriteKey(add.Key);
                    break;
                case AccessChange.ExpireKey expire:
                    to.WriteByte((byte)ChangeKind.ExpireKey);
                    to.WriteName(expire.Id);
                    to.WriteInt64(expire.At.Value);
                    break;
                case AccessChange.RemoveKey remove:
                    to.WriteByte((byte)ChangeKind.RemoveKey);
                    to.WriteName(remove.Id);
                    break;
                case AccessChange.AddRule add:
                    to.WriteByte((byte)ChangeKind.AddRule);
                    to.WriteRule(add.Rule);
                    break;
                case AccessChange.RemoveRule remove:
                    to.WriteByte((byte)ChangeKind.RemoveRule);
                    to.WriteInt64(remove.Id);
                    break;
                default:
                    throw new InvariantViolationException($"change {change.GetType().Name} has no encoding");
            }
        }
    }

    public static AlterAccessCommand ReadAccessChanges(this ref FieldReader from)
    {
        bool mayLeaveNoAdmin = from.ReadBoolean();
        AccessChange[] changes = new AccessChange[from.ReadCount(itemSize: 9, AlterAccessCommand.MaxChanges)];
        for (int i = 0; i < changes.Length; i++)
        {
            changes[i] = ReadChange(ref from);
        }

        return new AlterAccessCommand(changes, mayLeaveNoAdmin);
    }

    public static void WriteAccess(this IBufferWriter<byte> to, AccessRegistry access)
    {
        to.WriteInt32(access.KeyCount);
        foreach (AccessKey key in access.Keys)
        {
            to.WriteKey(key);
        }

        to.WriteInt64(access.NextRule);
        to.WriteInt32(access.RuleCount);
        foreach (AccessRule rule in access.Rules)
        {
            to.WriteRule(rule);
        }
    }

    /// <summary>Returns null if the data is truncated, unsorted or out of range.</summary>
    public static AccessRegistry? ReadAccess(this ref FieldReader from)
    {
        AccessKey[] keys = new AccessKey[from.ReadCount(SmallestKey, AccessRegistry.MaxKeys)];
        for (int i = 0; i < keys.Length; i++)
        {
            keys[i] = ReadKey(ref from);
        }

        long nextRule = from.ReadInt64();
        AccessRule[] rules = new AccessRule[from.ReadCount(SmallestRule, AccessRegistry.MaxRules)];
        for (int i = 0; i < rules.Length; i++)
        {
            rules[i] = ReadRule(ref from);
        }

        return from.IsBroken ? null : AccessRegistry.Of(keys, rules, nextRule);
    }

    private static AccessChange ReadChange(ref FieldReader from)
    {
        ChangeKind kind = (ChangeKind)from.ReadByte();
        switch (kind)
        {
            case ChangeKind.AddKey:
                return new AccessChange.AddKey(ReadKey(ref from));
            case ChangeKind.ExpireKey:
                return new AccessChange.ExpireKey(from.ReadName(AccessKey.IdLength), new UnixMillis(from.ReadInt64()));
            case ChangeKind.RemoveKey:
                return new AccessChange.RemoveKey(from.ReadName(AccessKey.IdLength));
            case ChangeKind.AddRule:
                return new AccessChange.AddRule(ReadRule(ref from));
            default:
                if (kind != ChangeKind.RemoveRule)
                {
                    from.Break();
                }

                return new AccessChange.RemoveRule(from.ReadInt64());
        }
    }

    private static void WriteKey(this IBufferWriter<byte> to, AccessKey key)
    {
        to.WriteName(key.Id);
        to.WriteText(key.User);
        to.WriteInt32(key.Roles.Count);
        foreach (string role in key.Roles)
        {
            to.WriteText(role);
        }

        to.WriteName(key.Tenant);
        to.WriteInt64(key.Created.Value);
        to.WriteInt64(key.Expires.Value);
        to.WriteBlob(key.Salt);
        to.WriteBlob([.. key.Hash, .. key.Scram]); // One field, so that keys without SCRAM credentials remain readable.
        to.WriteText(key.Certificate);
        if (key.Password is { } password)
        {
            to.WriteBoolean(password.IsSha512);
            to.WriteInt32(password.Iterations);
            to.WriteBlob(password.Salt);
            to.WriteBlob(password.StoredKey);
            to.WriteBlob(password.ServerKey);
        }
    }

    private static AccessKey ReadKey(ref FieldReader from)
    {
        string id = from.ReadName(AccessKey.IdLength);
        string user = from.ReadText(AccessSubject.MaxLength);
        string[] roles = new string[from.ReadCount(itemSize: 4, AccessKey.MaxRoles)];
        for (int i = 0; i < roles.Length; i++)
        {
            roles[i] = from.ReadText(AccessSubject.MaxLength);
        }

        string tenant = from.ReadName(Topics.TopicName.MaxLength);
        UnixMillis created = new(from.ReadInt64());
        UnixMillis expires = new(from.ReadInt64());
        byte[] salt = from.ReadBlob(AccessKey.SaltLength).ToArray();
        byte[] proofs = from.ReadBlob(AccessKey.HashLength + AccessKey.ScramLength).ToArray();
        int hash = Math.Min(proofs.Length, AccessKey.HashLength);
        return new AccessKey
        {
            Id = id,
            User = user,
            Roles = roles,
            Tenant = tenant,
            Created = created,
            Expires = expires,
            Salt = salt,
            Hash = proofs[..hash],
            Scram = proofs[hash..],
            Certificate = from.ReadText(AccessSubject.MaxLength),
            Password = proofs.Length > 0 ? null : ReadPassword(ref from),
        };
    }

    private static ScramPassword ReadPassword(ref FieldReader from) =>
        new(
            from.ReadBoolean(),
            from.ReadInt32(),
            from.ReadBlob(ScramPassword.MaxSaltLength).ToArray(),
            from.ReadBlob(ScramPassword.MaxKeyLength).ToArray(),
            from.ReadBlob(ScramPassword.MaxKeyLength).ToArray()
        );

    private static void WriteRule(this IBufferWriter<byte> to, AccessRule rule)
    {
        to.WriteInt64(rule.Id);
        to.WriteByte((byte)rule.Subject.Kind);
        to.WriteText(rule.Subject.Name);
        to.WriteByte((byte)((rule.IsDenied ? DeniedFlag : 0) | (rule.IsKafka ? KafkaFlag : 0)));
        to.WriteInt16((short)rule.Actions);
        to.WriteByte((byte)rule.Resource);
        to.WriteName(rule.Name);
        to.WriteBoolean(rule.IsPrefix);
        to.WriteText(rule.GrantedRole ?? string.Empty);
        if (rule.IsKafka)
        {
            to.WriteByte((byte)rule.KafkaOperation);
            to.WriteText(rule.Host);
        }
    }

    private static AccessRule ReadRule(ref FieldReader from)
    {
        long id = from.ReadInt64();
        AccessSubject subject = new((SubjectKind)from.ReadByte(), from.ReadText(AccessSubject.MaxLength));
        int flags = from.ReadByte();
        bool isKafka = (flags & KafkaFlag) != 0;
        AccessRule rule = new()
        {
            Id = id,
            Subject = subject,
            IsDenied = (flags & DeniedFlag) != 0,
            Actions = (AccessActions)from.ReadInt16(),
            Resource = (ResourceKind)from.ReadByte(),
            Name = from.ReadName(AccessSubject.MaxLength),
            IsPrefix = from.ReadBoolean(),
            GrantedRole = from.ReadText(AccessSubject.MaxLength) is { Length: > 0 } role ? role : null,
            KafkaOperation = isKafka ? (AclOperation)from.ReadByte() : AclOperation.None,
            Host = isKafka ? from.ReadText(AccessSubject.MaxLength) : string.Empty,
        };
        if (flags > (DeniedFlag | KafkaFlag) || rule.IsKafka != isKafka)
        {
            from.Break();
        }

        return rule;
    }
}
