using GoQueue.History.Events;
using GoQueue.History.Export;
using GoQueue.History.Generation;
using GoQueue.History.Tests.Checking;
using static GoQueue.History.Tests.Checking.Script;

namespace GoQueue.History.Tests.Export;

public sealed class ExporterTests
{
    [Fact]
    public void Log_and_transactions_are_written_in_the_shape_of_the_public_kafka_tests()
    {
        Script script = new Script()
            .Send(0, "345=0-0 346=0-1")
            .IsUnknown()
            .Send(1, "1-0", partition: 1)
            .Fails("OVERLOADED")
            .Send(2, "2-0")
            .Assign(3, 345)
            .Poll(3, "345=0-0 346=0-1", next: 347)
            .Poll(3, "")
            .Poll(3, "345=0-0", from: 345)
            .Transaction(4, "x", 1, Sends("400=4-0"), Polls("346=0-1"))
            .Fails("aborted")
            .Transaction(4, "x", 2, Sends("4-1"))
            .Fault(1, FaultEdge.Begin)
            .Poll(5, "345=!", from: 0)
            .Final("345=0-0 346=0-1", 401, start: 345)
            .Final("345=0-0 346=0-1", 401, start: 345, at: "2");

        Golden.Matches("kafka.edn", Write(writer => JepsenExporter.Export(script.Events, writer)));
    }

    [Fact]
    public void Registers_are_written_as_calls_and_returns()
    {
        Script script = new Script()
            .Topic(0, Operation.Create, "a")
            .IsUnknown()
            .Topic(1, Operation.Delete, "a")
            .Topic(2, Operation.Exists, "a", isThere: true)
            .Fails("TOPIC_ALREADY_EXISTS")
            .Topic(3, Operation.Create, "a")
            .Config(4, Operation.CasConfig, null, "1")
            .Config(4, Operation.CasConfig, "1", "2")
            .Fails("PRECONDITION_FAILED")
            .Config(5, Operation.CasConfig, "1", "3")
            .Config(5, Operation.ReadConfig, null, "2")
            .Commit(6, 5)
            .Committed(7, 5)
            .Committed(7, null, partition: 1)
            .Invoke(8, Operation.Commit, Offsets(9));

        Golden.Matches("registers.jsonl", Write(writer => IntervalExporter.Export(script.Events, writer)));
    }

    /// <summary>
    /// Goal: checkers that know registers and nothing of topics raise no false alarm. Method: what is exported of sound histories is read
    /// back and searched as plain registers.
    /// </summary>
    [Fact]
    public void Exported_registers_of_topics_with_several_lives_fit_an_order()
    {
        Script lives = new Script()
            .Topic(0, Operation.Create, "a")
            .Config(0, Operation.CasConfig, "0", "1", "a")
            .Topic(0, Operation.Delete, "a")
            .Fails("UNKNOWN_TOPIC")
            .Config(1, Operation.CasConfig, "1", "9", "a")
            .Topic(0, Operation.Create, "a")
            .Fails("PRECONDITION_FAILED")
            .Config(1, Operation.CasConfig, "0", "8", "a")
            .Config(0, Operation.CasConfig, "0", "2", "a");
        Script told = new Script()
            .Topic(0, Operation.Create, "a", first: "0")
            .Config(0, Operation.CasConfig, "0", "1", "a")
            .Topic(0, Operation.Delete, "a")
            .Topic(0, Operation.Create, "a", first: "2")
            .Config(0, Operation.CasConfig, "2", "3", "a");
        Script lost = new Script()
            .Topic(0, Operation.Create, "a")
            .Config(0, Operation.CasConfig, "0", "1", "a")
            .Config(0, Operation.CasConfig, "1", "2", "a")
            .Config(0, Operation.CasConfig, "1", "3", "a")
            .Topic(0, Operation.Delete, "a");

        Assert.Equal([], PlainRegisters.WithoutOrder(Write(writer => IntervalExporter.Export(lives.Events, writer))));
        Assert.Equal([], PlainRegisters.WithoutOrder(Write(writer => IntervalExporter.Export(told.Events, writer))));
        Assert.Equal(
            [],
            PlainRegisters.WithoutOrder(
                Write(writer => IntervalExporter.Export(ModelHistory.Generate(new ModelOptions { Seed = 4, Operations = 3_000 }), writer))
            )
        );
        Assert.Equal(["config a.c"], PlainRegisters.WithoutOrder(Write(writer => IntervalExporter.Export(lost.Events, writer))));
    }

    [Fact]
    public void Final_reads_of_every_replica_are_polls_of_a_reader_of_its_own()
    {
        Script script = new Script()
            .Send(0, "0=0-0")
            .Send(0, "0=0-1", partition: 1)
            .Final("0=0-0", 1, at: "1")
            .Final("0=0-1", 1, partition: 1, at: "2")
            .Final("0=0-0", 1, at: "2");

        string edn = Write(writer => JepsenExporter.Export(script.Events, writer));

        Assert.Contains(":type :ok, :process 1, :f :poll, :value [[:poll {0 [[0 0]]}]]", edn, StringComparison.Ordinal);
        Assert.Contains(":type :ok, :process 2, :f :poll, :value [[:poll {1 [[0 1]]}]]", edn, StringComparison.Ordinal);
        Assert.Contains(":type :ok, :process 2, :f :poll, :value [[:poll {0 [[0 0]]}]]", edn, StringComparison.Ordinal);
    }

    [Fact]
    public void Batches_of_one_partition_in_one_poll_are_one_entry()
    {
        PollValue polled = new() { Partitions = [.. Polling("0=0-0").Partitions, .. Polling("1=0-1").Partitions] };

        string edn = Write(writer => JepsenExporter.Export(new Script().Do(1, Operation.Poll, polled).Events, writer));

        Assert.Contains("[[:poll {0 [[0 0] [1 1]]}]]", edn, StringComparison.Ordinal);
    }

    [Fact]
    public void Every_operation_of_a_long_history_is_exported_in_balance()
    {
        IReadOnlyList<HistoryEvent> events = ModelHistory.Generate(new ModelOptions { Seed = 3, Operations = 5_000 });

        string edn = Write(writer => JepsenExporter.Export(events, writer));

        string[] lines = [.. edn.Split('\n', StringSplitOptions.RemoveEmptyEntries).Where(static line => line[0] == '{')];
        Assert.Equal(
            lines.Count(static line => line.Contains(":type :invoke", StringComparison.Ordinal)),
            lines.Count(static line => !line.Contains(":type :invoke", StringComparison.Ordinal))
        );
        Assert.All(lines, static line =>
            Assert.Equal(line.Count(static letter => letter is '[' or '{'), line.Count(static letter => letter is ']' or '}'))
        );
        Assert.Equal(
            events.Count(static next => next is { Type: EventType.Ok, Operation: Operation.Send }),
            lines.Count(static line =>
                line.Contains(":type :ok", StringComparison.Ordinal) && line.Contains(":f :send", StringComparison.Ordinal)
            )
        );
    }

    private static string Write(Action<TextWriter> export)
    {
        using StringWriter writer = new();
        export(writer);
        return writer.ToString();
    }
}
