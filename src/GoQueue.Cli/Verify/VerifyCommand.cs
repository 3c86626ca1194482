using System.CommandLine;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;
using GoQueue.Platform;

namespace GoQueue.Cli.Verify;

/// <summary>
/// <c>goqueue verify</c>: a consistency check for users. The goqueue-chaos executable next to goqueue implements it and receives the
/// arguments unchanged. The options here exist only for help and completion.
/// </summary>
internal static class VerifyCommand
{
    private const string Name = "verify";

    public static void AddTo(CommandTree tree)
    {
        Command verify = new(Name, "Run a cluster under injected faults and check the client history for anomalies.");
        foreach (Option option in RunOptions())
        {
            verify.Options.Add(option);
        }

        tree.Add(
            null,
            verify,
            new CommandText(
                "A run consists of one or more trials. Each trial starts a cluster of goqueue-server processes, runs client workloads, "
                    + "injects and heals faults, and waits for recovery. It then reads every partition from every replica, compares the "
                    + "replicas' files and checks the history. The last line of output is valid, invalid or unknown, with exit code 0, 1 or "
                    + "2.\n\n"
                    + "Without --faults, --pairs, --mixtures or --soak, the run is one trial with a mixture of all faults. As root, each node "
                    + "gets its own network, disk and clock, which are removed at the end, even after Ctrl-C. Without root, the nodes run on "
                    + "loopback, and the output lists the skipped faults.",
                ("goqueue verify", "run all faults that this machine supports for one minute"),
                ("goqueue verify list", "list the faults and whether this machine supports them"),
                ("goqueue verify --faults kill-all,power-all --seconds 180", "run two trials of three minutes each"),
                ("goqueue verify --pairs 20 --seconds 180 --seed 7", "run a reproducible set of 20 fault pairs"),
                (
                    "goqueue verify --faults all --per-trial 8 --set metadata.engine=builtin",
                    "run every fault once, eight per trial, with the built-in Raft engine"
                ),
                ("goqueue verify --faults lasting --nodes 5", "check that the healthy nodes keep serving while a fault stays"),
                ("goqueue verify --plain", "run on loopback without root"),
                ("goqueue verify --interface kafka --faults kill-one,kill-all", "run the workloads with a Kafka client"),
                ("goqueue verify --interface sqs --faults kill-one,kill-all", "test a standard queue, a FIFO queue and an SNS topic"),
                (
                    "goqueue verify --attach n1=http://10.0.0.1:8080,n2=http://10.0.0.2:8080,n3=http://10.0.0.3:8080 "
                        + "--hook \"kill=ssh {node} pkill -9 goqueue-server\" --hook \"start=ssh {node} systemctl start goqueue\"",
                    "test your own cluster with your own fault commands"
                ),
                ("goqueue verify check goqueue-chaos/20260131-120000/kill-all/history.jsonl", "check a recorded history again")
            ),
            BecomeAsync
        );
        Option<bool> json = OptionOf.Flag("--json", "Print the verdict as JSON.");
        tree.Add(
            verify,
            new Command("check", "Check a history file for anomalies.") { HistoryFile(), json },
            new CommandText(
                "The exit code is 0 for valid, 1 for invalid and 2 for unknown (a truncated history, too few operations, or no final "
                    + "reads)."
            ),
            BecomeAsync
        );
        tree.Add(
            verify,
            new Command("report", "Generate an HTML report from one or more histories.")
            {
                new Argument<string[]>("histories")
                {
                    Description = "history.jsonl files or trial directories.",
                    Arity = ArgumentArity.OneOrMore,
                },
                OptionOf.Text("--to", "Output file. Default: report.html.", "FILE"),
            },
            new CommandText(
                "Every run writes its own reports. Use this command to regenerate them or to combine several runs.",
                ("goqueue verify report goqueue-chaos/20260131-120000/*/", "report on all trials of a run")
            ),
            BecomeAsync
        );
        tree.Add(
            verify,
            new Command("mutate", "Inject known anomalies into a history to test the checker.")
            {
                HistoryFile(),
                OptionOf.Whole("--seed", [], "Random seed. Default: 1.", "NUMBER", 0, int.MaxValue),
                OptionOf.Text("--to", "Write one mutated history to this file instead of testing every kind of mutation.", "FILE"),
            },
            new CommandText(
                "The checker must detect every mutation that clients can observe. The command prints the score and exits with code 1 if "
                    + "the checker misses one."
            ),
            BecomeAsync
        );
        tree.Add(
            verify,
            new Command("export", "Export a history for other checkers.")
            {
                HistoryFile(),
                OptionOf.Text(
                    "--format",
                    "jepsen (EDN as used by jepsen.tests.kafka) or intervals (invocation and completion of register operations). Default: "
                        + "jepsen.",
                    "FORMAT"
                ),
                OptionOf.Text("--to", "Output file. Default: standard output.", "FILE"),
            },
            CommandText.None,
            BecomeAsync
        );
        tree.Add(verify, new Command("list", "List the faults and whether this machine supports them."), CommandText.None, BecomeAsync);
    }

    private static Argument<string> HistoryFile() => new("history") { Description = "Path of a history.jsonl file." };

    private static IEnumerable<Option> RunOptions() =>
        [
            OptionOf.Text(
                "--faults",
                "Comma-separated faults, one trial each. Use all for every brief fault, lasting for every fault that stays, or none for "
                    + "a trial without faults.",
                "NAMES"
            ),
            OptionOf.Whole("--pairs", [], "Number of random pairs of overlapping faults, one trial each.", "COUNT", 0, 1000),
            OptionOf.Whole("--mixtures", [], "Number of trials with a random mixture of all faults.", "COUNT", 0, 1000),
            OptionOf.Flag("--soak", "Run mixtures with new seeds until stopped."),
            OptionOf.Whole(
                "--per-trial",
                [],
                "Number of single faults or pairs to run in sequence in each trial. Default: 1.",
                "COUNT",
                1,
                1000
            ),
            OptionOf.Text("--only", "Run only the trial with this name from those that the other options define.", "TRIAL"),
            OptionOf.Flag("--dry-run", "List the trials and their faults without running them."),
            OptionOf.Whole("--seconds", [], "Duration of a trial in seconds, until its last fault ends. Default: 60.", "COUNT", 5, 86_400),
            OptionOf.Whole(
                "--seed",
                [],
                "Random seed for the fault schedule and the workloads. Default: a random seed, which is printed.",
                "NUMBER",
                0,
                int.MaxValue
            ),
            OptionOf.Whole("--nodes", [], "Number of nodes. Default: 3, or more if a fault requires it.", "COUNT", 3, 9),
            new Option<string[]>("--set") { Description = "goqueue-server setting for all nodes. Repeatable.", HelpName = "KEY=VALUE" },
            OptionOf.Flag("--tiered", "Use tiered topics without local retention, and a directory as the object store."),
            OptionOf.Flag("--plain", "Run on loopback, and inject only the faults that need no root."),
            OptionOf.Text("--bin", "Directory that contains goqueue-server. Default: the directory of goqueue.", "DIR"),
            OptionOf.Text("--attach", "Test a running cluster with these HTTP addresses: n1=http://host:8080,...", "NODES"),
            new Option<string[]>("--hook")
            {
                Description = "With --attach: command that performs an action on {node}. Actions: kill, start, pause, resume, cut, heal.",
                HelpName = "ACTION=COMMAND",
            },
            OptionOf.Text(
                "--interface",
                "native (the client library and REST), kafka (a standard Kafka client runs log, idempotent, offsets, group and transaction) "
                    + "or sqs (the workloads queue, fifo, fanout and fifo-fanout use SQS queues and SNS topics; not with --attach). Default: native.",
                "NAME"
            ),
            OptionOf.Text(
                "--workloads",
                "Workloads to run: log, idempotent, offsets, register, queue, group, delay, transaction, pipeline, repeat, priority, "
                    + "limits, idle, space. Default: all but space, which needs format level 6.",
                "NAMES"
            ),
            OptionOf.Whole("--rate", [], "Total messages per second across all producers. Default: 200.", "COUNT", 1, 20_000),
            OptionOf.Whole("--bytes", [], "Message size in bytes. Default: 200.", "COUNT", 48, 1 << 20),
            OptionOf.Text("--topic", "Topic to use. Default: chaos.", "NAME"),
            OptionOf.Whole("--partitions", [], "Number of partitions. Default: 3.", "COUNT", 1, 32),
            OptionOf.Whole("--replicas", [], "Replication factor. Default: 3.", "COUNT", 1, 9),
            OptionOf.Whole("--min-isr", [], "Minimum number of in-sync replicas. Default: 2.", "COUNT", 1, 9),
            OptionOf.Text("--out", "Output directory for histories, reports and logs. Default: goqueue-chaos/DATE.", "DIR"),
        ];

    /// <summary>Execs goqueue-chaos, which then receives this process's signals and sets its exit code.</summary>
    private static Task<ExitCode> BecomeAsync(Session session)
    {
        if (!NativeProcess.CanInjectFaults)
        {
            throw CommandFailure.Refused(
                "goqueue verify runs only on Linux, because it injects faults through the Linux kernel",
                "run it in a Linux virtual machine or container, or in WSL 2"
            );
        }

        string[] words = [.. session.Words.SkipWhile(word => word != Name).Skip(1)];
        string folder = session.Environment.BaseDirectory;
        string program = Path.Combine(folder, "goqueue-chaos");
        if (!File.Exists(program))
        {
            throw CommandFailure.Refused(
                $"goqueue-chaos was not found next to goqueue in {folder}",
                "build both with `make build` and run bin/goqueue"
            );
        }

        session.Streams.Output.Flush();
        string reason = NativeProcess.Execute([program, .. words]);
        throw CommandFailure.Refused($"cannot start {program}: {reason}", "rebuild it with `make build`");
    }
}
