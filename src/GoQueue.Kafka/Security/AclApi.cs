using GoQueue.Core;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Serving;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Commands;

namespace GoQueue.Kafka.Security;

/// <summary>Creates, lists and deletes the cluster's ACLs (KIP-140).</summary>
internal sealed class AclApi(IKafkaBroker broker, IKafkaClient client)
{
    /// <summary>Maximum attempts for a deletion that conflicts with concurrent deletions.</summary>
    private const int MaxAttempts = 5;

    public async ValueTask DescribeAsync(DescribeAclsRequest request, ResponseWriter to, CancellationToken cancellationToken)
    {
        AclFilter filter = new(
            request.Kind,
            request.Name,
            request.Match,
            request.Principal,
            request.Host,
            request.Operation,
            request.Permission
        );
        AdminOutcome outcome = await SecurityRequests.BeginAsync(broker, client, AclOperation.Describe, cancellationToken);
        outcome = outcome.IsOk ? filter.Validate() : outcome;
        IEnumerable<AclBinding> found = outcome.IsOk ? Stored().Select(static one => one.Binding).Where(filter.Matches).Distinct() : [];
        IEnumerable<DescribeAclsResponse.Resource> resources = found.GroupBy(
            static acl => (acl.Kind, acl.Name, acl.Pattern),
            static acl => new DescribeAclsResponse.Rule
            {
                Principal = acl.Principal,
                Host = acl.Host,
                Operation = acl.Operation,
                Permission = acl.Permission,
            },
            static (resource, rules) =>
                new DescribeAclsResponse.Resource
                {
                    Kind = resource.Kind,
                    Name = resource.Name,
                    Match = resource.Pattern,
                    Rules = [.. rules],
                }
        );
        new DescribeAclsResponse
        {
            Error = outcome.Error,
            Why = outcome.Message,
            Resources = [.. resources],
        }.Write(to);
    }

    public async ValueTask CreateAsync(CreateAclsRequest request, ResponseWriter to, CancellationToken cancellationToken)
    {
        AdminOutcome access = await BeginChangeAsync(request.Acls.Length, cancellationToken);
        AdminOutcome[] outcomes = [.. Enumerable.Repeat(access, request.Acls.Length)];
        List<(int Index, AccessRule Rule)> valid = [];
        for (int i = 0; access.IsOk && i < outcomes.Length; i++)
        {
            CreateAclsRequest.Acl acl = request.Acls[i];
            Result<AccessRule> rule = new AclBinding(
                acl.Kind,
                acl.Name,
                acl.Match,
                acl.Principal,
                acl.Host,
                acl.Operation,
                acl.Permission
            ).ToRule();
            outcomes[i] =
                !rule.IsOk || SecurityRequests.MayManage(broker, client, rule.Value)
                    ? AdminOutcome.Of(rule.Error)
                    : AdminOutcome.NeedsAdmin;
            if (outcomes[i].IsOk)
            {
                valid.Add((i, rule.Value));
            }
        }

        foreach ((int Index, AccessRule Rule)[] chunk in valid.Chunk(AlterAccessCommand.MaxChanges))
        {
            AdminOutcome outcome = AdminOutcome.Of(
                await ApplyAsync([.. chunk.Select(static one => new AccessChange.AddRule(one.Rule))], cancellationToken)
            );
            Array.ForEach(chunk, one => outcomes[one.Index] = outcome);
        }

        new CreateAclsResponse
        {
            Results = Array.ConvertAll(outcomes, static one => new CreateAclsResponse.Outcome { Error = one.Error, Why = one.Message }),
        }.Write(to);
    }

    public async ValueTask DeleteAsync(DeleteAclsRequest request, ResponseWriter to, CancellationToken cancellationToken)
    {
        AdminOutcome access = await BeginChangeAsync(request.Filters.Length, cancellationToken);
        AclBinding[] before = access.IsOk ? [.. Stored().Select(static one => one.Binding).Distinct()] : [];
        List<(AdminOutcome Outcome, AclBinding[] Matches)> results = [];
        int room = BodyReader.MaxEntries;
        foreach (DeleteAclsRequest.Filter asked in request.Filters)
        {
            AclFilter filter = new(asked.Kind, asked.Name, asked.Match, asked.Principal, asked.Host, asked.Operation, asked.Permission);
            AdminOutcome outcome =
                !access.IsOk ? access
                : room < 0 ? AdminOutcome.Invalid($"the preceding filters have more than {BodyReader.MaxEntries} matches")
                : filter.Validate();
            results.Add((outcome, outcome.IsOk ? Array.FindAll(before, filter.Matches) : []));
            room -= results[^1].Matches.Length;
        }

        HashSet<AclBinding> deleted = [.. results.SelectMany(static result => result.Matches)];
        Error error = default;
        for (int attempt = 0; deleted.Count > 0 && attempt < MaxAttempts; attempt++)
        {
            error = await RemoveAsync(deleted, cancellationToken);
            if (error.Code != ErrorCode.PreconditionFailed)
            {
                break;
            }
        }

        new DeleteAclsResponse
        {
            Results =
            [
                .. results.Select(result => ToResult(result.Matches.Length > 0 ? AdminOutcome.Of(error) : result.Outcome, result.Matches)),
            ],
        }.Write(to);
    }

    private static DeleteAclsResponse.Outcome ToResult(AdminOutcome outcome, AclBinding[] matches) =>
        new()
        {
            Error = outcome.Error,
            Why = outcome.Message,
            Deleted = Array.ConvertAll(outcome.IsOk ? matches : [], static acl => new DeleteAclsResponse.Acl
            {
                Kind = acl.Kind,
                Name = acl.Name,
                Match = acl.Pattern,
                Principal = acl.Principal,
                Host = acl.Host,
                Operation = acl.Operation,
                Permission = acl.Permission,
            }),
        };

    private ValueTask<AdminOutcome> BeginChangeAsync(int entries, CancellationToken cancellationToken) =>
        entries > AccessRegistry.MaxRules
            ? new(AdminOutcome.Invalid($"a request can have at most {AccessRegistry.MaxRules} entries"))
            : SecurityRequests.BeginAsync(broker, client, AclOperation.Alter, cancellationToken);

    /// <summary>Removes the bindings. A native ACL is replaced atomically by one with its remaining actions.</summary>
    private async ValueTask<Error> RemoveAsync(HashSet<AclBinding> deleted, CancellationToken cancellationToken)
    {
        ILookup<AccessRule, AccessActions> removed = Stored()
            .Where(one => deleted.Contains(one.Binding))
            .ToLookup(static one => one.Rule, static one => ((AclOperation)one.Binding.Operation).ToAction());
        foreach (IGrouping<AccessRule, AccessActions>[] chunk in removed.Chunk(AlterAccessCommand.MaxChanges / 2))
        {
            List<AccessChange> changes = [];
            foreach (IGrouping<AccessRule, AccessActions> rule in chunk)
            {
                changes.Add(new AccessChange.RemoveRule(rule.Key.Id));
                AccessActions remaining = rule.Aggregate(rule.Key.Actions, static (actions, action) => actions & ~action);
                if (remaining != AccessActions.None)
                {
                    changes.Add(new AccessChange.AddRule(rule.Key with { Id = 0, Actions = remaining }));
                }
            }

            if (await ApplyAsync(changes, cancellationToken) is { Code: not ErrorCode.None } error)
            {
                return error;
            }
        }

        return default;
    }

    private async ValueTask<Error> ApplyAsync(List<AccessChange> changes, CancellationToken cancellationToken)
    {
        AccessRegistry before = broker.Image.Access;
        Result<AccessRegistry> applied = await broker.Cluster.AlterAccessAsync(new(changes, MayLeaveNoAdmin: false), cancellationToken);
        foreach (AccessChange change in applied.IsOk ? changes : [])
        {
            if (change is AccessChange.AddRule added)
            {
                client.AuditChange($"added ACL: {added.Rule}");
            }
            else if (change is AccessChange.RemoveRule removed && before.TryGetRule(removed.Id, out AccessRule? rule))
            {
                client.AuditChange($"removed ACL: {rule}");
            }
        }

        return applied.Error;
    }

    private IEnumerable<(AccessRule Rule, AclBinding Binding)> Stored() =>
        broker
            .Image.Access.Rules.Where(rule => SecurityRequests.MayManage(broker, client, rule))
            .SelectMany(AclBinding.Of, static (rule, binding) => (rule, binding));
}
