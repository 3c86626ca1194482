using System.CommandLine;
using GoQueue.Cli.Hosting;

namespace GoQueue.Cli.Bench;

/// <summary><c>goqueue bench</c>.</summary>
internal static class BenchCommands
{
    public static void AddTo(CommandTree tree)
    {
        Command group = tree.AddGroup(
            null,
            new Command("bench", "Benchmark publishing, consuming, end-to-end latency and queues."),
            new CommandText(
                "Every result includes its test conditions: acks, flush mode, sizes, clients and hardware. With --probe, it also includes "
                    + "the fsync rate of the disk. Compare results only under equal conditions. A client and a broker on the same machine "
                    + "compete for its CPUs."
            )
        );
        BenchProduceCommand.AddTo(tree, group);
        BenchConsumeCommand.AddTo(tree, group);
        BenchLatencyCommand.AddTo(tree, group);
        BenchQueueCommand.AddTo(tree, group);
        BenchTransactionsCommand.AddTo(tree, group);
        BenchDelayedCommand.AddTo(tree, group);
        BenchPrioritiesCommand.AddTo(tree, group);
    }
}
