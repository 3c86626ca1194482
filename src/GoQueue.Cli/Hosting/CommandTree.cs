using System.CommandLine;
using System.CommandLine.Help;
using GoQueue.Cli.Access;
using GoQueue.Cli.Bench;
using GoQueue.Cli.Certificates;
using GoQueue.Cli.Cluster;
using GoQueue.Cli.Completion;
using GoQueue.Cli.Consume;
using GoQueue.Cli.Contexts;
using GoQueue.Cli.DeadLetters;
using GoQueue.Cli.Debug;
using GoQueue.Cli.Delayed;
using GoQueue.Cli.Dev;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Groups;
using GoQueue.Cli.Import;
using GoQueue.Cli.Messages;
using GoQueue.Cli.Produce;
using GoQueue.Cli.Reference;
using GoQueue.Cli.Schedules;
using GoQueue.Cli.Schemas;
using GoQueue.Cli.Settings;
using GoQueue.Cli.Snapshots;
using GoQueue.Cli.Tenants;
using GoQueue.Cli.Topics;
using GoQueue.Cli.Traces;
using GoQueue.Cli.Transactions;
using GoQueue.Cli.Verify;

namespace GoQueue.Cli.Hosting;

/// <summary>All commands of goqueue.</summary>
internal sealed class CommandTree
{
    private readonly CliEnvironment environment;
    private readonly Interruption interruption;
    private readonly Dictionary<Command, CommandText> texts = [];
    private readonly HashSet<Symbol> topicNames = [];

    public CommandTree(CliEnvironment environment, Interruption interruption)
    {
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

        DevCommand.AddTo(this);
        TopicCommands.AddTo(this);
        ProduceCommand.AddTo(this);
        ConsumeCommand.AddTo(this);
        OffsetsCommand.AddTo(this);
        GroupCommands.AddTo(this);
        TransactionCommands.AddTo(this);
        DeadLetterCommands.AddTo(this);
        DelayedCommands.AddTo(this);
        ScheduleCommands.AddTo(this);
        SchemaCommands.AddTo(this);
        MessageCommands.AddTo(this);
        TraceCommands.AddTo(this);
        SnapshotCommands.AddTo(this);
        ImportCommands.AddTo(this);
        ClusterCommands.AddTo(this);
        ConfigCommands.AddTo(this);
        KeyCommands.AddTo(this);
        AclCommands.AddTo(this);
        TenantCommands.AddTo(this);
        BundleCommand.AddTo(this);
        BenchCommands.AddTo(this);
        VerifyCommand.AddTo(this);
        CertificateCommands.AddTo(this);
        ContextCommands.AddTo(this);
        CompletionCommand.AddTo(this);
        HelpCommand.AddTo(this);
        VersionCommand.AddTo(this);
        ReferenceCommand.AddTo(this);
        ServerLauncher.AddTo(this);
    }

    public RootCommand Root { get; }

    public GlobalOptions Globals { get; } = new();

    public CliEnvironment Environment => environment;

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
}
