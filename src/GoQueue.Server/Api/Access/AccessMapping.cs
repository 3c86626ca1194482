using GoQueue.Core;
using GoQueue.Kafka.Security;
using GoQueue.Metadata.Access;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Access;

/// <summary>Maps API keys and ACLs to and from the protobuf messages that gRPC and REST share.</summary>
internal static class AccessMapping
{
    public static V1.ApiKey ToWire(AccessKey key)
    {
        V1.ApiKey wire = new()
        {
            Id = key.Id,
            User = key.User,
            Roles = { key.Roles },
            Tenant = key.Tenant,
            CreatedMs = key.Created.Value,
        };
        if (!key.Expires.IsNone)
        {
            wire.ExpiresMs = key.Expires.Value;
        }

        if (key.Certificate.Length > 0)
        {
            wire.Certificate = key.Certificate;
        }

        if (key.Password is { } password)
        {
            wire.ScramMechanism = password.IsSha512 ? "SCRAM-SHA-512" : "SCRAM-SHA-256";
        }

        return wire;
    }

    public static V1.AccessRule ToWire(AccessRule rule)
    {
        V1.AccessRule wire = new() { Id = rule.Id, Deny = rule.IsDenied };
        if (rule.Subject.Kind == SubjectKind.User)
        {
            wire.User = rule.Subject.Name;
        }
        else if (rule.Subject.Kind == SubjectKind.Role)
        {
            wire.Role = rule.Subject.Name;
        }

        if (rule.GrantedRole is { } role)
        {
            wire.GrantedRole = role;
            return wire;
        }

        if (rule.IsKafka)
        {
            wire.KafkaOperation = rule.KafkaOperation.ToString();
        }

        if (rule.Host.Length > 0)
        {
            wire.Host = rule.Host;
        }

        if (!rule.IsPrefix && rule.Name.EndsWith('*'))
        {
            wire.Literal = true;
        }

        wire.Actions.Add(AccessRule.NameOf(rule.Actions).Split(','));
        wire.Resource = AccessRule.NameOf(rule.Resource);
        wire.Name =
            rule.Resource is ResourceKind.Any or ResourceKind.Cluster ? string.Empty
            : rule.IsPrefix ? rule.Name + "*"
            : rule.Name;
        return wire;
    }

    /// <summary>Codes: InvalidArgument.</summary>
    public static Result<AccessRule> FromWire(V1.AccessRule wire)
    {
        if (wire.HasUser && wire.HasRole)
        {
            return new Error(ErrorCode.InvalidArgument, "an ACL applies to either a user or a role, not both");
        }

        AccessSubject subject =
            wire.HasUser ? AccessSubject.User(wire.User)
            : wire.HasRole ? AccessSubject.Role(wire.Role)
            : AccessSubject.Everyone;
        if (!TryParse(wire.KafkaOperation, out AclOperation operation) && wire.HasKafkaOperation)
        {
            return new Error(ErrorCode.InvalidArgument, $"'{wire.KafkaOperation}' is not a Kafka operation, such as Read or AlterConfigs");
        }

        AccessRule rule = new()
        {
            Subject = subject,
            IsDenied = wire.Deny,
            KafkaOperation = operation,
            Host = wire.Host == "*" ? string.Empty : wire.Host,
        };
        if (wire.HasGrantedRole)
        {
            rule = rule with
            {
                GrantedRole = wire.GrantedRole,
                Name = wire.Name,
                Actions = wire.Actions.Count > 0 ? AccessActions.All : AccessActions.None,
            };
        }
        else
        {
            if (
                !ActionsOf(wire.Actions).TryGet(out AccessActions actions, out Error error)
                || !KindOf(wire.Resource).TryGet(out ResourceKind kind, out error)
            )
            {
                return error;
            }

            bool isNameless = kind is ResourceKind.Any or ResourceKind.Cluster;
            bool hasWildcard = wire.Name.EndsWith('*') && !wire.Literal;
            bool isPrefix = hasWildcard || (isNameless && wire.Name.Length == 0);
            rule = rule with
            {
                Actions = actions == AccessActions.None ? operation.ToAction() : actions,
                Resource = kind,
                IsPrefix = isPrefix,
                Name = hasWildcard ? wire.Name[..^1] : wire.Name,
            };
        }

        return (rule.Validate() ?? AclHost.Validate(rule)) is { } wrong ? wrong : rule;
    }

    /// <summary>Codes: InvalidArgument.</summary>
    public static Result<AccessActions> ActionsOf(IEnumerable<string> names)
    {
        AccessActions all = AccessActions.None;
        foreach (string name in names)
        {
            if (!TryParse(name, out AccessActions one) || one == AccessActions.None)
            {
                return new Error(
                    ErrorCode.InvalidArgument,
                    $"'{name}' is not a valid action; use describe, publish, consume, create, alter, delete or all"
                );
            }

            all |= one;
        }

        return all;
    }

    /// <summary>Codes: InvalidArgument.</summary>
    public static Result<ResourceKind> KindOf(string name) =>
        TryParse(name, out ResourceKind kind)
            ? kind
            : new Error(
                ErrorCode.InvalidArgument,
                $"'{name}' is not a valid resource type; use topic, group, transaction, schema, cluster or any"
            );

    /// <summary>Parses an enum name, ignoring case. Unlike <see cref="Enum.TryParse{T}(string, out T)"/>, rejects numbers.</summary>
    private static bool TryParse<T>(string name, out T value)
        where T : struct, Enum =>
        Enum.TryParse(name, ignoreCase: true, out value) && string.Equals(name, value.ToString(), StringComparison.OrdinalIgnoreCase);
}
