using System.Runtime.InteropServices;
using System.Text.Json;
using GoQueue.Chaos.Clients;
using GoQueue.Chaos.Workloads;
using GoQueue.Chaos.Workloads.Groups;
using GoQueue.Chaos.Workloads.Sqs;
using GoQueue.Chaos.Workloads.Transactions;
using GoQueue.Harness.Clusters;

namespace GoQueue.Chaos.Commands;

/// <summary>
/// <c>client</c>: runs a producer, a consumer, a queue worker, a group member and a pipeline in a child process that the harness kills and
/// pauses. Over SQS, it runs a sender and workers of the standard queue. Exits whenever the harness does.
/// </summary>
internal static class ClientCommand
{
    private const int Lanes = 4;

    public static async Task<int> RunAsync(Arguments given)
    {
        _ = given.Text(ClientLines.RunArgument);
        given.Finish();
        // The harness decides when to stop.
        using PosixSignalRegistration interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, static signal => signal.Cancel = true);
        ClientProcessConfig config = JsonSerializer.Deserialize<ClientProcessConfig>(
            await Console.In.ReadLineAsync() ?? throw new UsageException("the client command is for internal use by a run"),
            JsonSerializerOptions.Web
        )!;
        using CancellationTokenSource stop = new();
        RemoteRecorder recorder = new(new StreamWriter(Console.OpenStandardOutput()));
        Thread listening = new(() => Listen(recorder, stop)) { IsBackground = true, Name = "from the harness" };
        listening.Start();

        WorkloadPlan plan = new()
        {
            Topic = config.Topic,
            Partitions = config.Partitions,
            Bytes = config.Bytes,
            Interface = config.Interface,
        };
        using Rest rest = new(reusesConnections: false);
        if (plan.Interface == ClientInterface.Sqs)
        {
            SqsNodes nodes = new(rest, () => config.Addresses);
            await Task.WhenAll(
                Task.Run(() => new StandardSender(nodes, plan, recorder, config.PerSecond).RunAsync(stop.Token)),
                Task.Run(() => new SqsWorker(new RecordingSqsClient(nodes, plan, recorder), Random.Shared).RunAsync(stop.Token)),
                Task.Run(() => new SlowSqsWorker(new RecordingSqsClient(nodes, plan, recorder), Random.Shared).RunAsync(stop.Token))
            );
            return 0;
        }

        ProducerSender sender = new(() => config.Endpoints, plan, recorder, config.Name, Lanes, config.PerSecond);
        Dictionary<int, long> from = Enumerable
            .Range(0, config.Partitions)
            .ToDictionary(partition => partition, partition => config.Positions.GetValueOrDefault(partition));
        ConsumerPoller poller = new(() => config.Endpoints, plan, recorder, from, rack: null);
        GroupClients groups = new(new AnyNode(rest, () => config.Addresses), plan, recorder);
        Worker? worker = config.Groups.Contains("queue") ? groups.Worker(config.Name, Random.Shared) : null;
        Member? member = config.Groups.Contains("group") ? groups.Member(Random.Shared) : null;
        // Stable across restarts, so that a killed process's open transaction is aborted.
        string lasting = $"pipeline-{config.Name.Split('.')[0]}";
        Pipeline? pipeline = config.Groups.Contains("pipeline")
            ? new Pipeline(() => config.Endpoints, plan, recorder, lasting, Random.Shared, stop.Token)
            : null;
        await Task.WhenAll(
            Task.Run(() => sender.RunAsync(stop.Token)),
            Task.Run(() => poller.RunAsync(stop.Token)),
            Task.Run(() => worker?.RunAsync(stop.Token) ?? Task.CompletedTask),
            Task.Run(() => member?.RunAsync(stop.Token) ?? Task.CompletedTask),
            Task.Run(() => pipeline?.RunAsync(stop.Token) ?? Task.CompletedTask)
        );
        return 0;
    }

    private static void Listen(RemoteRecorder recorder, CancellationTokenSource stop)
    {
        while (Console.In.ReadLine() is { } line)
        {
            if (line == ClientLines.Stop)
            {
                stop.Cancel();
            }
            else
            {
                recorder.OnReply(line);
            }
        }

        Environment.Exit(3); // the harness has exited
    }
}
