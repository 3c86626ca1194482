using GoQueue.Chaos.Commands;
using GoQueue.Testing;

namespace GoQueue.Chaos.Tests.Commands;

public sealed class ChaosOptionsTests
{
    [UnixFact("Unix paths")]
    public void Without_anything_it_is_one_mixture_with_a_fresh_seed()
    {
        ChaosOptions options = Parse();
        Assert.Equal(1, options.Mixtures);
        Assert.Equal(4711, options.Seed);
        Assert.Equal(TimeSpan.FromMinutes(1), options.Length);
        Assert.Equal("/own", options.Bin);
        Assert.Equal(3, options.Nodes);
        Assert.Equal(2, options.Workload.MinInSync);
    }

    [Fact]
    public void What_is_asked_for_is_what_is_run()
    {
        ChaosOptions options = Parse(
            "--faults",
            "kill-one,cut-one",
            "--pairs=3",
            "--seed",
            "9",
            "--seconds",
            "180",
            "--tiered",
            "--plain",
            "--workloads",
            "log,offsets",
            "--replicas",
            "1"
        );
        Assert.Equal(["kill-one", "cut-one"], options.Faults);
        Assert.Equal((3, 0, 9, true), (options.Pairs, options.Mixtures, options.Seed, options.IsPlain));
        Assert.Equal(TimeSpan.FromMinutes(3), options.Length);
        Assert.Equal(["log", "offsets"], options.Workload.Chosen);
        Assert.True(options.Workload.IsTiered);
        Assert.Equal(1, options.Workload.MinInSync);
    }

    [Fact]
    public void Settings_of_the_nodes_go_to_all_of_them_as_they_are()
    {
        ChaosOptions options = Parse(
            "--set",
            "metadata.engine=dotnext",
            "--set=groups.session-timeout=10s",
            "--per-trial",
            "8",
            "--only",
            "turns-2",
            "--dry-run"
        );
        Assert.Equal(["metadata.engine=dotnext", "groups.session-timeout=10s"], options.Settings);
        Assert.Equal((8, "turns-2", true), (options.PerTrial, options.Only, options.IsDryRun));
    }

    [Fact]
    public void The_sqs_interface_uses_a_standard_queue_a_fifo_queue_and_the_queues_of_two_topics() =>
        Assert.Equal(
            [
                ("chaos.sqs", false),
                ("chaos.fifo.sqs", true),
                ("chaos-copy0.sqs", false),
                ("chaos-copy1.sqs", false),
                ("chaos-copy2.sqs", false),
                ("chaos-copy0.fifo.sqs", true),
                ("chaos-copy1.fifo.sqs", true),
                ("chaos-copy2.fifo.sqs", true),
            ],
            Parse("--interface", "sqs").Workload.Topics.Select(static one => (one.SharedGroup, one.IsFifo))
        );

    [Theory]
    [InlineData("expected KEY=VALUE", "--set", "metadata.engine")]
    [InlineData("expected KEY=VALUE", "--set", "=dotnext")]
    [InlineData("--set cannot be combined with --attach", "--attach", "n1=http://a:1", "--set", "metadata.engine=dotnext")]
    [InlineData("cannot be combined with --soak", "--soak", "--dry-run")]
    [InlineData("--hurry needs a value", "--hurry")]
    [InlineData("unknown option --hurry", "--hurry", "1")]
    [InlineData("--seconds takes a number from 5 to 86400, not 'soon'", "--seconds", "soon")]
    [InlineData("--seed takes a number from 0", "--seed", "-1")]
    [InlineData("--pairs is given 2 times", "--pairs", "1", "--pairs", "2")]
    [InlineData("unknown workload 'queues'", "--workloads", "queues")]
    [InlineData(
        "unknown workload 'log' over SQS; available workloads: queue, fifo, fanout, fifo-fanout",
        "--interface",
        "sqs",
        "--workloads",
        "log"
    )]
    [InlineData("unknown workload 'fifo'", "--workloads", "fifo")]
    [InlineData("--interface sqs cannot be combined with --attach", "--interface", "sqs", "--attach", "n1=http://a:1")]
    [InlineData("unexpected argument 'kill-one'", "kill-one")]
    [InlineData("--hook requires --attach", "--hook", "kill=ssh {node} pkill goqueue-server")]
    [InlineData("expected kill|start|pause|resume|cut|heal=COMMAND", "--attach", "n1=http://a:1", "--hook", "burn={node}")]
    [InlineData("expected kill|start|pause|resume|cut|heal=COMMAND", "--attach", "n1=http://a:1", "--hook", "kill=pkill goqueue-server")]
    [InlineData("--min-isr takes a number from 1 to 2", "--replicas", "2", "--min-isr", "3")]
    public void What_cannot_be_understood_says_how_it_is_meant(string expected, params string[] arguments) =>
        Assert.Contains(expected, Assert.Throws<UsageException>(() => Parse(arguments)).Message, StringComparison.Ordinal);

    private static ChaosOptions Parse(params string[] arguments) => ChaosOptions.Parse(arguments, "/own", 4711);
}
