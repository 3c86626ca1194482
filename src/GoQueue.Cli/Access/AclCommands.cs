using System.CommandLine;
using Google.Protobuf.Collections;
using GoQueue.Cli.Cluster;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;
using GoQueue.Cli.Output;
using GoQueue.Cli.Plans;
using GoQueue.Client;
using GoQueue.Contracts.V1;

namespace GoQueue.Cli.Access;

/// <summary><c>goqueue acl</c>: manages access control lists (ACLs).</summary>
internal static class AclCommands
{
    private static readonly string[] Kinds = ["topic", "group", "transaction", "schema"];

    public static void AddTo(CommandTree tree)
    {
        Command group = tree.AddGroup(
            null,
            new Command("acl", "Manage access control lists (ACLs)."),
            new CommandText(
                "A request is denied unless an ACL or a role allows it. A deny ACL overrides every allow ACL. The ACLs of a topic also "
                    + "apply to its dead-letter topic. A name that ends with * matches by prefix."
            )
        );
        AddAdd(tree, group);
        AddList(tree, group);
        AddRemove(tree, group);
        AddRemoveSource(tree, group);
        AddTest(tree, group);
    }

    private static (Option<string?> User, Option<string[]> Role) Subject(string role) =>
        (
            OptionOf.Text("--user", "User name, as given by the API key, token or client certificate.", "NAME"),
            OptionOf.Texts("--role", [], role, "ROLE")
        );

    private static Option<string?>[] Resources() =>
        [
            .. Kinds.Select(static kind =>
                OptionOf.Text(
                    $"--{kind}",
                    kind == "transaction" ? "Transactional ID." : $"Name of a {kind}. It does not have to exist.",
                    "NAME"
                )
            ),
        ];

    private static void AddAdd(CommandTree tree, Command group)
    {
        (Option<string?> user, Option<string[]> role) = Subject(
            "Apply the ACL to all users with this role. Without --user or --role, the ACL applies to all users."
        );
        Option<string[]> allow = OptionOf.Texts(
            "--allow",
            [],
            "Action to allow: describe, publish, consume, create, alter, delete or all.",
            "ACTION"
        );
        Option<string[]> deny = OptionOf.Texts("--deny", [], "Action to deny. Takes the same values as --allow.", "ACTION");
        Option<string?> grant = OptionOf.Text("--grant-role", "Grant this role to the user instead of allowing actions.", "ROLE");
        Option<string?>[] resources = Resources();
        Option<bool> cluster = OptionOf.Flag("--cluster", "The cluster resource: nodes, replica assignments and settings.");
        Command command = new("add", "Add an ACL for each specified resource.") { user, role, allow, deny, grant, cluster };
        Array.ForEach(resources, command.Options.Add);
        PlanOptions plans = PlanOptions.Of(command);
        tree.Add(
            group,
            command,
            new CommandText(
                string.Empty,
                (
                    "goqueue acl add --user billing --allow consume --topic 'orders.*' --group billing",
                    "let user billing consume topics that start with orders. in group billing"
                ),
                ("goqueue acl add --role interns --deny all --topic salaries", "deny access even if another ACL or role allows it"),
                (
                    "goqueue acl add --user CN-of-a-certificate --grant-role operator",
                    "grant a role to a user that authenticates with a client certificate"
                )
            ),
            session =>
            {
                session.Exclusive(allow, deny);
                session.Exclusive(user, role);
                AccessRule rule = new() { Deny = session.IsGiven(deny) };
                rule.Actions.Add((rule.Deny ? session.Get(deny) : session.Get(allow)) ?? []);
                if (session.Get(user) is { } name)
                {
                    rule.User = name;
                }

                AddRulesRequest request = new();
                if (session.Get(grant) is { } granted)
                {
                    rule.GrantedRole = granted;
                    request.Rules.Add(rule);
                }

                foreach (string? one in session.Get(role) is { Length: > 0 } some ? some : new string?[] { null })
                {
                    foreach ((string kind, string resource) in Named(session, resources, session.Get(cluster)))
                    {
                        AccessRule next = rule.Clone();
                        (next.Resource, next.Name) = (kind, resource);
                        if (one is not null)
                        {
                            next.Role = one;
                        }

                        request.Rules.Add(next);
                    }
                }

                if (request.Rules.Count == 0)
                {
                    throw CommandFailure.Usage(
                        "the ACL does not specify a resource",
                        "add --topic, --group, --transaction, --schema or --cluster; '*' matches all names"
                    );
                }

                return session.WithClientAsync(client =>
                    plans.RunAsync(session, request, client.Access.AddRulesAsync, added =>
                        session.Results.Write(new CommandResult(ClusterResult.Document(added), Table(added.Rules)))
                    )
                );
            }
        );
    }

    private static void AddList(CommandTree tree, Command group) =>
        tree.Add(group, new Command("list", "List ACLs, oldest first."), CommandText.None, session => session.WithClientAsync(
                async client =>
                {
                    ListRulesResponse all = await client.Access.ListRulesAsync(session.Cancel);
                    session.Results.Write(new CommandResult(ClusterResult.Document(all), Table(all.Rules)));
                    return ExitCode.Ok;
                }
            ));

    private static void AddRemove(CommandTree tree, Command group)
    {
        Argument<long> id = new("id") { Description = "ACL ID, as shown by `goqueue acl list`." };
        Option<bool> force = OptionOf.Flag("--force", "Remove the ACL even if no admin would remain.");
        Command command = new("remove", "Remove an ACL.") { id, force };
        PlanOptions plans = PlanOptions.Of(command);
        tree.Add(group, command, CommandText.None, session =>
            session.WithClientAsync(client =>
                plans.RunAsync(
                    session,
                    new RemoveRuleRequest { Id = session.Get(id), Force = session.Get(force) },
                    (request, cancel) => Removal.RunAsync(client.Access.RemoveRuleAsync(request, cancel), "goqueue acl list"),
                    _ => session.Notices.Info($"ACL {session.Get(id)} removed")
                )
            )
        );
    }

    private static void AddRemoveSource(CommandTree tree, Command group)
    {
        Argument<string> topic = new("topic") { Description = "The queue or dead-letter topic." };
        Argument<string> source = new("source") { Description = "The topic whose deny ACLs it inherits." };
        Command command = new("remove-source", "End the deny ACLs that a queue or a dead-letter topic inherits from a topic.")
        {
            topic,
            source,
        };
        CommandText text = new(
            "The stored messages lose that protection. First remove the subscription, or the group's dead-letter setting.",
            ("goqueue acl remove-source billing salaries.sns", "after the queue billing has subscribed to salaries by mistake")
        );
        tree.Add(group, command, text, session => session.WithClientAsync(async client =>
            {
                await client.Access.RemoveSourceAsync(new() { Topic = session.Get(topic), Source = session.Get(source) }, session.Cancel);
                session.Notices.Info($"{session.Get(topic)} no longer inherits the deny ACLs of {session.Get(source)}");
                return ExitCode.Ok;
            }));
    }

    private static void AddTest(CommandTree tree, Command group)
    {
        (Option<string?> user, Option<string[]> role) = Subject("A role that the credential grants.");
        Option<string?> tenant = OptionOf.Text(
            "--tenant",
            "Tenant of the credential. Specify the tenant's resources as TENANT/NAME.",
            "NAME"
        );
        Argument<string> action = new("action") { Description = "Action to test: describe, publish, consume, create, alter or delete." };
        Option<string?>[] resources = Resources();
        Option<bool> cluster = OptionOf.Flag("--cluster", "The cluster resource.");
        Command command = new("test", "Check whether a user may perform an action, and show the ACL that decides.")
        {
            action,
            user,
            role,
            tenant,
            cluster,
        };
        Array.ForEach(resources, command.Options.Add);
        tree.Add(
            group,
            command,
            new CommandText(
                "The exit code is 0 if the action is allowed and 1 if it is denied.",
                ("goqueue acl test publish --user billing --topic orders", "show why user billing may or may not publish to orders")
            ),
            session =>
                session.WithClientAsync(async client =>
                {
                    if (Named(session, resources, session.Get(cluster)).ToArray() is not [(string kind, string name)])
                    {
                        throw CommandFailure.Usage(
                            "exactly one resource is required",
                            "specify one of --topic, --group, --transaction, --schema or --cluster"
                        );
                    }

                    TestRulesRequest request = new()
                    {
                        User = session.Get(user) ?? string.Empty,
                        Action = session.Get(action),
                        Resource = kind,
                        Name = name,
                    };
                    request.Roles.Add(session.Get(role) ?? []);
                    if (session.Get(tenant) is { } owner)
                    {
                        request.Tenant = owner;
                    }

                    TestRulesResponse response = await client.Access.TestRulesAsync(request, session.Cancel);
                    session.Results.Write(new CommandResult(ClusterResult.Document(response), ResultTable.Line(response.Reason)));
                    return response.Allowed ? ExitCode.Ok : ExitCode.Refused;
                })
        );
    }

    private static IEnumerable<(string Kind, string Name)> Named(Session session, Option<string?>[] resources, bool isCluster)
    {
        for (int i = 0; i < Kinds.Length; i++)
        {
            if (session.Get(resources[i]) is { } name)
            {
                yield return (Kinds[i], name);
            }
        }

        if (isCluster)
        {
            yield return ("cluster", string.Empty);
        }
    }

    private static ResultTable Table(RepeatedField<AccessRule> rules) =>
        new ResultList<AccessRule>(rules)
            .Column("ID", static rule => rule.Id.ToString())
            .Column("PRINCIPAL", static rule => rule.HasUser ? $"user {rule.User}"
                : rule.HasRole ? $"role {rule.Role}"
                : "everyone")
            .Column("EFFECT", static rule => rule.HasGrantedRole ? "has role"
                : rule.Deny ? "deny"
                : "allow")
            .Column("ACTIONS", static rule => rule.HasGrantedRole ? rule.GrantedRole
                : rule.HasKafkaOperation ? $"Kafka {rule.KafkaOperation}{(rule.HasHost ? " from " : null)}{rule.Host}"
                : string.Join(',', rule.Actions))
            .Column("RESOURCE", static rule => rule.Resource.Length > 0 ? rule.Resource : "-")
            .Column("NAME", static rule => rule.Name.Length > 0 ? rule.Name : "-")
            .ToTable();
}
