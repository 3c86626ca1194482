using System.CommandLine;
using System.CommandLine.Help;
using GoQueue.Cli.Access;
using GoQueue.Cli.Backups;
using GoQueue.Cli.Bench;
using GoQueue.Cli.Certificates;
using GoQueue.Cli.Cluster;
using GoQueue.Cli.Completion;
using GoQueue.Cli.Consume;
using GoQueue.Cli.Contexts;
using GoQueue.Cli.Data;
using GoQueue.Cli.DeadLetters;
using GoQueue.Cli.Debug;
using GoQueue.Cli.Delayed;
using GoQueue.Cli.Dev;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Groups;
using GoQueue.Cli.Import;
using GoQueue.Cli.Jobs;
using GoQueue.Cli.Messages;
using GoQueue.Cli.Produce;
using GoQueue.Cli.Reference;
using GoQueue.Cli.Schedules;
using GoQueue.Cli.Schemas;
using GoQueue.Cli.Settings;
using GoQueue.Cli.Snapshots;
using GoQueue.Cli.Tenants;
using GoQueue.Cli.Tiering;
using GoQueue.Cli.Topics;
using GoQueue.Cli.Traces;
using GoQueue.Cli.Transactions;
using GoQueue.Cli.Verify;

namespace GoQueue.Cli.Hosting;

/// <summary>All commands of goqueue.</summary>
internal sealed class CommandTree
{
    private static readonly TopLevelCommand[] TopLevel =
    [
        new("dev", DevCommand.AddTo),
        new("topic", TopicCommands.AddTo),
        new("produce", ProduceCommand.AddTo),
        new("consume", ConsumeCommand.AddTo),
        new("offsets", OffsetsCommand.AddTo),
        new("group", GroupCommands.AddTo),
        new("job", JobCommands.AddTo),
        new("txn", TransactionCommands.AddTo),
        new("dlq", DeadLetterCommands.AddTo),
        new("delayed", DelayedCommands.AddTo),
        new("schedule", ScheduleCommands.AddTo),
        new("schema", SchemaCommands.AddTo),
        new("message", MessageCommands.AddTo),
        new("trace", TraceCommands.AddTo),
        new("backup", BackupCommands.AddTo),
        new("snapshot", SnapshotCommands.AddTo),
        new("tiering", TieringCommands.AddTo),
        new("import", ImportCommands.AddTo),
        new("cluster", ClusterCommands.AddTo),
        new("data", DataCommands.AddTo),
        new("config", ConfigCommands.AddTo),
        new("key", KeyCommands.AddTo),
        new("acl", AclCommands.AddTo),
        new("tenant", TenantCommands.AddTo),
        new("debug", BundleCommand.AddTo),
        new("bench", BenchCommands.AddTo),
        new("verify", VerifyCommand.AddTo),
        new("cert", CertificateCommands.AddTo),
        new("context", ContextCommands.AddTo),
    ];

    private readonly IReadOnlyList<string>? arguments;
    private readonly CliEnvironment environment;
    private readonly Interruption interruption;
    private readonly Dictionary<Command, CommandText> texts = [];
    private readonly HashSet<Symbol> topicNames = [];

    /// <summary>Builds all commands or, if <paramref name="arguments"/> is given, at least those that the arguments name.</summary>
    public CommandTree(CliEnvironment environment, Interruption interruption, IReadOnlyList<string>? arguments = null)
    {
        this.arguments = arguments;
        this.environment = environment;
        this.interruption = interruption;
        Root = new RootCommand(
            "Command-line client for GoQueue: manage clusters and topics, produce and consume messages, and run benchmarks."
        );
        Root.Directives.Clear();
        Root.Options.Clear();
        HelpOption help = new("--help", "-h") { Description = "Show help for this command.", Recursive = true };
        help.Action = new HelpWithExamples(help.Action!, this);
        Root.Options.Add(help);
        Globals.AddTo(Root);
        Root.Options.Add(
            new Option<bool>("--version") { Description = "Print the version (see goqueue version).", Action = new PrintVersion() }
        );

        foreach (TopLevelCommand command in TopLevel)
        {
            if (Includes(command.Name))
            {
                command.AddTo(this);
            }
        }

        CompletionCommand.AddTo(this);
        HelpCommand.AddTo(this);
        VersionCommand.AddTo(this);
        ReferenceCommand.AddTo(this);
        ServerLauncher.AddTo(this);
    }

    public RootCommand Root { get; }

    public GlobalOptions Globals { get; } = new();

    public CliEnvironment Environment => environment;

    /// <summary>Returns the first argument that is the name of a top-level command, without parsing the arguments.</summary>
    public static string? GuessCommand(string[] arguments) =>
        Array.Find(arguments, static argument => Array.Exists(TopLevel, command => command.Name == argument));

    /// <summary>Whether a command with this name must be built. Building every command takes a third of a short invocation.</summary>
    public bool Includes(string name) => arguments is null || arguments.Contains(name, StringComparer.Ordinal);

    /// <summary>Adds a command under <paramref name="parent"/> (null: the root) that runs <paramref name="run"/>.</summary>
    public Command Add(Command? parent, Command command, CommandText text, Func<Session, Task<ExitCode>> run)
    {
        command.SetAction(async (parse, _) => (int)await run(new Session(parse, Globals, environment, interruption)));
        return AddGroup(parent, command, text);
    }

    /// <summary>Adds a command that only holds others.</summary>
    public Command AddGroup(Command? parent, Command command, CommandText text)
    {
        texts[command] = text;
        (parent ?? Root).Subcommands.Add(command);
        return command;
    }

    /// <summary>An argument that names a topic the server has; shells complete it by asking the server.</summary>
    public Argument<string> ExistingTopic(string description = "Topic name.")
    {
        Argument<string> topic = new("topic") { Description = description };
        topicNames.Add(topic);
        return topic;
    }

    /// <summary>Whether the values of this argument are names of topics.</summary>
    public bool NamesTopic(Symbol symbol) => topicNames.Contains(symbol);

    /// <summary>Returns the notes and examples for a command's help and reference.</summary>
    public CommandText TextOf(Command command) => texts.GetValueOrDefault(command, CommandText.None);

    private sealed record TopLevelCommand(string Name, Action<CommandTree> AddTo);
}
