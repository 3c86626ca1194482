using System.CommandLine;
using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;
using GoQueue.Cli.Output;
using GoQueue.Cli.Plans;
using GoQueue.Cli.Texts;
using GoQueue.Client;
using GoQueue.Contracts.V1;
using GoQueue.Core;

namespace GoQueue.Cli.Schemas;

/// <summary><c>goqueue schema</c>.</summary>
internal static class SchemaCommands
{
    public static void AddTo(CommandTree tree)
    {
        Command group = tree.AddGroup(
            null,
            new Command("schema", "Manage the schema registry: subjects, versions and compatibility."),
            new CommandText(
                "A subject, such as orders-value, has a list of versions. Each version is a schema with an ID, which messages carry. Every "
                    + "node also serves the Schema Registry REST API at http://HOST:8080/schemas."
            )
        );
        AddRegister(tree, group);
        AddCheck(tree, group);
        AddList(tree, group);
        AddGet(tree, group);
        AddDelete(tree, group);
        AddCompatibility(tree, group);
    }

    private static void AddRegister(CommandTree tree, Command group)
    {
        SchemaInput input = new();
        tree.Add(
            group,
            input.AddTo(new Command("register", "Register a schema as the next version of a subject.")),
            new CommandText(
                "Registering an identical schema again has no effect. An incompatible schema is rejected with the reason.",
                (
                    "goqueue schema register orders-value order.avsc",
                    "infer the schema type from the file extension: .avsc, .json or .proto"
                ),
                (
                    "goqueue schema register price price.json --reference money.json=money@1",
                    "register a schema whose $ref points to another schema"
                )
            ),
            session =>
                session.WithClientAsync(async client =>
                {
                    SchemaDescription made = await client.Schemas.RegisterAsync(
                        input.Subject(session),
                        input.Type(session),
                        await input.ReadAsync(session),
                        input.References(session),
                        session.Cancel
                    );
                    session.Results.Write(
                        new CommandResult(
                            Document(made),
                            new ResultTable("SUBJECT", "VERSION", "ID", "TYPE").Add(
                                made.Subject,
                                Number(made.Version),
                                Number(made.Id),
                                SchemaNames.Of(made.Type)
                            )
                        )
                    );
                    return ExitCode.Ok;
                })
        );
    }

    private static void AddCheck(CommandTree tree, Command group)
    {
        SchemaInput input = new();
        tree.Add(
            group,
            input.AddTo(new Command("check", "Check whether a schema is compatible with a subject.")),
            new CommandText(
                "The exit code is 1 if the schema is incompatible, so you can use this command in a build.",
                ("goqueue schema check orders-value order.avsc", "check compatibility without registering the schema")
            ),
            session =>
                session.WithClientAsync(async client =>
                {
                    IReadOnlyList<string> problems = await client.Schemas.CheckAsync(
                        input.Subject(session),
                        input.Type(session),
                        await input.ReadAsync(session),
                        input.References(session),
                        session.Cancel
                    );
                    session.Results.Write(
                        new ResultList<string>(problems)
                            .Column("PROBLEM", static problem => problem)
                            .ToResult(
                                new JsonObject
                                {
                                    ["compatible"] = problems.Count == 0,
                                    ["problems"] = new JsonArray([.. problems.Select(static one => (JsonNode)one)]),
                                }
                            )
                    );
                    session.Notices.Info(problems.Count == 0 ? "compatible" : "not compatible");
                    return problems.Count == 0 ? ExitCode.Ok : ExitCode.Refused;
                })
        );
    }

    private static void AddList(CommandTree tree, Command group)
    {
        Argument<string?> prefix = new("prefix")
        {
            Description = "Show only subjects with this name prefix.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        tree.Add(
            group,
            new Command("list", "List subjects and their versions.") { prefix },
            new CommandText(
                string.Empty,
                ("goqueue schema list", "list all subjects"),
                ("goqueue schema list orders", "list the subjects of one topic")
            ),
            session =>
                session.WithClientAsync(async client =>
                {
                    IReadOnlyList<SchemaSubjectDescription> subjects = await client.Schemas.ListAsync(
                        session.Find(prefix) ?? string.Empty,
                        session.Cancel
                    );
                    ResultTable table = new ResultList<SchemaSubjectDescription>(subjects)
                        .Column("SUBJECT", static subject => subject.Name)
                        .Column("VERSIONS", static subject => string.Join(',', subject.Versions))
                        .NumberColumn("LATEST-ID", static subject => subject.LatestId)
                        .Column("TYPE", static subject => SchemaNames.Of(subject.Type))
                        .Column("COMPATIBILITY", static subject => SchemaNames.Of(subject.Compatibility))
                        .ToTable();
                    JsonNode[] documents =
                    [
                        .. subjects.Select(static subject => new JsonObject
                        {
                            ["subject"] = subject.Name,
                            ["versions"] = new JsonArray([.. subject.Versions.Select(static version => (JsonNode)version)]),
                            ["latestId"] = subject.LatestId,
                            ["type"] = SchemaNames.Of(subject.Type),
                            ["compatibility"] = SchemaNames.Of(subject.Compatibility),
                        }),
                    ];
                    session.Results.Write(new CommandResult(new JsonObject { ["subjects"] = new JsonArray(documents) }, table));
                    return ExitCode.Ok;
                })
        );
    }

    private static void AddGet(CommandTree tree, Command group)
    {
        Argument<string> what = new("schema") { Description = "Subject name or schema ID." };
        Option<long?> version = VersionOption("Version of the subject. Default: the latest.");
        tree.Add(
            group,
            new Command("get", "Print a schema.") { what, version },
            new CommandText(
                string.Empty,
                ("goqueue schema get orders-value", "print the latest version"),
                ("goqueue schema get 17", "print the schema with ID 17"),
                ("goqueue schema get orders-value --version 1 > order.avsc", "save version 1 to a file")
            ),
            session =>
                session.WithClientAsync(async client =>
                {
                    string name = session.Get(what);
                    bool isId =
                        int.TryParse(name, NumberStyles.None, CultureInfo.InvariantCulture, out int id) && !session.IsGiven(version);
                    SchemaDescription schema = isId
                        ? await client.Schemas.GetAsync(id, session.Cancel)
                        : await client.Schemas.GetAsync(name, (int?)session.Get(version), session.Cancel);
                    if (session.Format == OutputFormat.Table)
                    {
                        session.Streams.Output.Write(Encoding.UTF8.GetBytes(schema.Text.TrimEnd('\n') + "\n"));
                        session.Streams.Output.Flush();
                    }
                    else
                    {
                        session.Results.Write(new CommandResult(Document(schema), new ResultTable("SCHEMA")));
                    }

                    return ExitCode.Ok;
                })
        );
    }

    private static void AddDelete(CommandTree tree, Command group)
    {
        Argument<string> subject = SchemaInput.SubjectArgument();
        Option<long?> version = VersionOption("Delete only this version. Default: all versions.");
        Option<bool> permanent = OptionOf.Flag(
            "--permanent",
            "Permanently remove versions that are already soft-deleted. Their messages can no longer be decoded."
        );
        Command command = new("delete", "Soft-delete a subject or version. Consumers can still look up its schemas by ID.")
        {
            subject,
            version,
            permanent,
        };
        PlanOptions plans = PlanOptions.Of(command);
        tree.Add(
            group,
            command,
            new CommandText(
                "A version that another schema references cannot be deleted.",
                ("goqueue schema delete orders-value --version 1", "soft-delete one version"),
                ("goqueue schema delete orders-value --permanent", "permanently remove a subject that was soft-deleted")
            ),
            session =>
                session.WithClientAsync(async client =>
                {
                    SchemasDeleteRequest request = new()
                    {
                        Subject = session.Get(subject),
                        Version = (int)(session.Get(version) ?? 0),
                        Permanently = session.Get(permanent),
                    };
                    return await plans.RunAsync(session, request, client.Schemas.DeleteAsync, response =>
                        session.Notices.Info($"deleted: {session.Get(subject)} {string.Join(", ", response.Versions)}")
                    );
                })
        );
    }

    private static void AddCompatibility(CommandTree tree, Command group)
    {
        Argument<string> level = new("level") { Description = $"{SchemaNames.AllLevels}, or default." };
        Argument<string?> subject = new("subject")
        {
            Description = "Subject name. Omit it to set the default for subjects without their own level.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        Command command = new("compatibility", "Set the compatibility level of a subject, or the default level.") { level, subject };
        PlanOptions plans = PlanOptions.Of(command);
        tree.Add(
            group,
            command,
            new CommandText(
                "BACKWARD: the new version can read old messages, so upgrade consumers first. FORWARD: old versions can read new messages, "
                    + "so upgrade producers first. FULL: both. The _TRANSITIVE levels check against all versions, not only the latest.",
                ("goqueue schema compatibility FULL orders-value", "set the level of one subject"),
                ("goqueue schema compatibility BACKWARD_TRANSITIVE", "set the default level")
            ),
            session =>
                session.WithClientAsync(async client =>
                {
                    string asked = session.Get(level);
                    bool isDefault = asked.Equals("default", StringComparison.OrdinalIgnoreCase);
                    CompatibilityLevel? parsed = SchemaNames.ParseLevel(asked);
                    if (!isDefault && parsed is null)
                    {
                        throw CommandFailure.Usage(
                            $"'{asked}' is not a valid compatibility level",
                            $"use {SchemaNames.AllLevels}, or default"
                        );
                    }

                    SchemasSetCompatibilityRequest request = new()
                    {
                        Subject = session.Find(subject) ?? string.Empty,
                        Compatibility = (SchemaCompatibility)(parsed ?? 0),
                    };
                    return await plans.RunAsync(session, request, client.Schemas.SetCompatibilityAsync, _ =>
                        session.Notices.Info("compatibility level set")
                    );
                })
        );
    }

    private static Option<long?> VersionOption(string description) =>
        OptionOf.Whole("--version", [], description, "NUMBER", 1, int.MaxValue);

    private static string Number(int number) => number.ToString(CultureInfo.InvariantCulture);

    private static JsonObject Document(SchemaDescription schema) =>
        new()
        {
            ["subject"] = schema.Subject.Length > 0 ? schema.Subject : null,
            ["version"] = schema.Version > 0 ? schema.Version : null,
            ["id"] = schema.Id,
            ["type"] = SchemaNames.Of(schema.Type),
            ["references"] = new JsonArray([
                .. schema.References.Select(static one => new JsonObject
                {
                    ["name"] = one.Name,
                    ["subject"] = one.Subject,
                    ["version"] = one.Version,
                }),
            ]),
            ["schema"] = schema.Text,
        };
}
