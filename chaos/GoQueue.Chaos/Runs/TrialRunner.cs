using System.Diagnostics;
using System.Reflection;
using GoQueue.Chaos.Nemesis;
using GoQueue.Chaos.Schedules;
using GoQueue.Chaos.Workloads;
using GoQueue.Chaos.Workloads.Groups;
using GoQueue.Chaos.Workloads.Sqs;
using GoQueue.Client;
using GoQueue.Harness;
using GoQueue.Harness.Clusters;
using GoQueue.History.Bodies;
using GoQueue.History.Events;
using GoQueue.History.Format;

namespace GoQueue.Chaos.Runs;

/// <summary>The results of a trial other than its history.</summary>
/// <param name="Events">The number of history events.</param>
/// <param name="Violations">Descriptions of unexpected node exits, and of documented reactions to faults that were missing.</param>
/// <param name="IsWhole">Whether the trial completed without an interruption or a harness failure.</param>
internal sealed record TrialOutcome(
    Trial Trial,
    string Folder,
    string HistoryFile,
    long Events,
    IReadOnlyList<string> Violations,
    IReadOnlyList<string> Notes,
    bool IsWhole,
    string? Failure
)
{
    /// <summary>Messages that the clients would have sent at their rate, had nothing stopped them.</summary>
    public long DueSends { get; init; }
}

/// <summary>Runs one trial on one cluster: workloads, faults, recovery, final reads and file checks.</summary>
internal sealed class TrialRunner(
    Func<Trial, string, ITestBedMaker> makerOf,
    WorkloadPlan plan,
    int nodes,
    IReadOnlyList<string> settings,
    Action<string> say
)
{
    /// <summary>Name of the history in the folder of a trial.</summary>
    public const string HistoryFile = "history.jsonl";

    private const int ClientProcesses = 2;

    /// <summary>The percentage that consumers must have read. They normally keep up, but stop shortly after the last sends.</summary>
    private const int MinReadPercent = 90;

    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan AfterRecovery = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan Settle = TimeSpan.FromSeconds(1);

    private double dueSends;

    /// <param name="trial">The trial to run.</param>
    /// <param name="folder">For the history, the logs of the nodes, and while it runs their data.</param>
    /// <param name="cancellationToken">Interrupts the trial. Resources are removed and the partial history is kept.</param>
    public async Task<TrialOutcome> RunAsync(Trial trial, string folder, CancellationToken cancellationToken)
    {
        Directory.CreateDirectory(folder);
        int count = Math.Max(nodes, trial.Nodes);
        string historyFile = Path.Combine(folder, HistoryFile);
        int processes = trial.Kinds.Any(kind => kind.Scope == FaultScope.Clients) ? ClientProcesses : 0;
        WorkloadPlan work = plan with { Seed = trial.Seed, ClientProcesses = processes };
        using HistoryWriter history = HistoryWriter.Create(historyFile, Describe(trial, work, count));
        ITestBedMaker maker = makerOf(trial, folder);
        TestBed? bed = null;
        NemesisRunner? nemesis = null;
        string? failure = null;
        bool isWhole = false;
        try
        {
            string damaged = "n" + (1 + (trial.Seed % count)).ToString(System.Globalization.CultureInfo.InvariantCulture);
            bed = await maker.MakeAsync(count, damaged, work.Topic, cancellationToken);
            bed.SparesDamagedNode = trial.Mixing != Mixing.Drawn && trial.Kinds.Any(kind => kind.Scope == FaultScope.DamagedNode);
            foreach (WorkloadPlan one in work.Topics)
            {
                await bed.Cluster.CreateTopicAsync(
                    one.Topic,
                    one.Partitions,
                    one.Replicas,
                    one.MinInSync,
                    TieredRun.TopicSettings(one),
                    cancellationToken
                );
                await JobClients.DeclareAsync(bed.Cluster, one, cancellationToken);
                await SqsClients.CreateQueueAsync(bed.Cluster, one, cancellationToken);
            }

            await TopicsAsync(bed, bed.Cluster.Serving(), work, history, cancellationToken); // from now on the topic must not disappear
            nemesis = new NemesisRunner(bed, work, history, say);
            await RunAsync(trial, bed, nemesis, work, history, cancellationToken);
            history.Complete();
            isWhole = true;
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            failure = "interrupted";
        }
        catch (Exception problem)
        {
            // After any failure, still remove the cluster, check the history and continue with the next trial.
            failure = problem is HarnessException ? problem.Message : problem.ToString();
            say($"  {failure}");
        }
        finally
        {
            await maker.DisposeAsync();
        }

        string[] violations = [.. nemesis?.Crashes ?? [], .. bed?.Violations ?? []];
        return new TrialOutcome(trial, folder, historyFile, history.Count, violations, bed?.Notes ?? [], isWhole, failure)
        {
            DueSends = (long)dueSends,
        };
    }

    private async Task RunAsync(
        Trial trial,
        TestBed bed,
        NemesisRunner nemesis,
        WorkloadPlan work,
        HistoryWriter history,
        CancellationToken cancellationToken
    )
    {
        history.Observe(Operation.Phase, new PhaseValue { Phase = RunPhase.Workload });
        long started = Stopwatch.GetTimestamp();
        GroupDrain groups = new(bed, work, history);
        string? wrong;
        await using (AllWorkloads clients = AllWorkloads.Start(bed.Cluster, work, history))
        {
            bed.Clients = clients.Hosts;
            await nemesis.RunAsync(Schedule.Of(trial), trial.Length, cancellationToken);
            history.Observe(Operation.Phase, new PhaseValue { Phase = RunPhase.Healed });
            long healed = Stopwatch.GetTimestamp();
            wrong = await Healing.WaitAsync(bed, cancellationToken);
            history.Record(
                HistoryProcess.Harness,
                wrong is null ? EventType.Ok : EventType.Fail,
                Operation.Phase,
                new PhaseValue { Phase = RunPhase.Recovered },
                wrong
            );
            say(
                wrong is null
                    ? $"  recovered {Stopwatch.GetElapsedTime(healed).TotalSeconds:0.0} s after the last fault"
                    : $"  NOT RECOVERED: {wrong}"
            );
            if (wrong is null && bed.Nodes.Any(resources => bed.WasDamaged(resources.Node.Id)))
            {
                await Scrubs.WaitAsync(bed, cancellationToken);
                wrong = await Healing.WaitAsync(bed, cancellationToken); // what the scrub found is replaced
                if (wrong is not null)
                {
                    history.Record(
                        HistoryProcess.Harness,
                        EventType.Fail,
                        Operation.Phase,
                        new PhaseValue { Phase = RunPhase.Recovered },
                        wrong
                    );
                    say($"  NOT RECOVERED after the scrub: {wrong}");
                }
            }

            await ProbeAsync(bed, work, history, cancellationToken);
            await Task.Delay(AfterRecovery, cancellationToken);
            dueSends = clients.SendsPerSecond * Stopwatch.GetElapsedTime(started).TotalSeconds;
            await clients.QuietAsync();
            await FreedSpace.CheckAsync(bed, work.Space, history, cancellationToken); // before the held jobs end

            // first, because its output feeds the other groups
            await new GroupDrain(bed, work.Inputs, history).DrainAsync(cancellationToken);
            await TransactionDrain.WaitAsync(bed, work, cancellationToken);
            await new DelayedDrain(bed, work, history).WaitAsync(cancellationToken);
            await groups.DrainAsync(cancellationToken);
            foreach (WorkloadPlan one in (WorkloadPlan[])[work.Priorities, work.Limits, work.Idle, work.Space, work.Fifo, .. work.FanOut])
            {
                await new GroupDrain(bed, one, history).DrainAsync(cancellationToken);
            }

            await clients.StopAsync();
        }

        await groups.RecordAsync(cancellationToken);

        await Task.Delay(Settle, cancellationToken); // followers learn the final high watermark on their next fetch
        history.Observe(Operation.Phase, new PhaseValue { Phase = RunPhase.FinalReads });
        List<(FinalReads Reads, string TopicId)> topics = [];
        string? unread = null;
        foreach (WorkloadPlan one in work.Topics)
        {
            FinalReads reads = new(bed, one, history);
            unread ??= await reads.ReadAsync(cancellationToken);
            topics.Add((reads, (await bed.Cluster.TopicAsync(one.Topic, cancellationToken)).Id));
        }

        await DumpAsync(bed, work, history, cancellationToken);
        await StopAsync(bed);
        topics.ForEach(topic =>
            topic.Reads.Record(
                bed.Cluster.Nodes.Where(node => !node.IsRemote).ToDictionary(node => node.Id, node => node.Data),
                topic.TopicId
            )
        );
        if (unread is not null)
        {
            throw new HarnessException($"the final read was incomplete: {unread}");
        }

        if (CommonOrder.FindViolation([.. topics.SelectMany(static topic => topic.Reads.Orders)]) is { } difference)
        {
            bed.ReportViolation(difference);
        }

        if (work.IsTiered)
        {
            TieredRun.Report(bed, topics.ConvertAll(static topic => topic.Reads));
        }

        history.Observe(Operation.Phase, new PhaseValue { Phase = RunPhase.Done });
    }

    /// <summary>Checks that every partition accepts and delivers a message.</summary>
    private static async Task ProbeAsync(TestBed bed, WorkloadPlan work, HistoryWriter history, CancellationToken cancellationToken)
    {
        await using GoQueueClient client = ClusterClients.Connect(
            new GoQueueClientOptions { Address = string.Join(',', bed.Cluster.Endpoints), ClientId = "chaos-probe" }
        );
        await using GoQueueProducer producer = client.CreateProducer(
            new ProducerOptions { DeliveryTimeout = ProbeTimeout, MaxBlock = ProbeTimeout }
        );
        ClientProcess process = new(history);
        for (int partition = 0; partition < work.Partitions; partition++)
        {
            MessageId message = process.NextMessage();
            SendValue value = new()
            {
                Topic = work.Topic,
                Partition = partition,
                Records = [new HistoryRecord(null, message)],
                IsIdempotent = true,
                Producer = "probe",
            };
            process.Invoke(Operation.Send, value);
            ProbeValue probe = new() { Topic = work.Topic, Partition = partition };
            try
            {
                DeliveryReport report = await producer.SendAsync(
                    work.Topic,
                    new ProducerMessage(null, MessageBody.Create(message, work.Bytes)) { Partition = partition },
                    cancellationToken
                );
                process.Ok(Operation.Send, value with { Records = [new HistoryRecord(report.Offset < 0 ? null : report.Offset, message)] });
                history.Observe(Operation.Probe, probe);
            }
            catch (GoQueueException rejection)
            {
                process.Failed(RequestChannel.Producer, Operation.Send, value, rejection);
                history.Record(HistoryProcess.Harness, EventType.Info, Operation.Probe, probe, rejection.Code.ToString());
            }
        }
    }

    /// <summary>Records each node's final topics, leaders and metadata, and any data loss that the cluster reports.</summary>
    private static async Task DumpAsync(TestBed bed, WorkloadPlan work, HistoryWriter history, CancellationToken cancellationToken)
    {
        Observers observers = new(bed.Cluster, work, history);
        foreach (Node node in bed.Cluster.Nodes.Where(node => node.Serves))
        {
            await observers.LookAsync(node);
            await TopicsAsync(bed, node, work, history, cancellationToken);
        }

        NodeRestResponse events = await bed.Cluster.Rest.GetAsync(bed.Cluster.Serving(), "/v1/admin/events", cancellationToken);
        if (events.IsOk && events.Body.TryGetProperty("events", out System.Text.Json.JsonElement all))
        {
            foreach (System.Text.Json.JsonElement one in all.EnumerateArray())
            {
                bed.Note($"cluster event: {one}");
            }
        }
    }

    /// <summary>
    /// Records this run's topics as a node lists them, while no client changes them. Other topics of an attached cluster are ignored.
    /// </summary>
    private static async Task TopicsAsync(
        TestBed bed,
        Node node,
        WorkloadPlan work,
        HistoryWriter history,
        CancellationToken cancellationToken
    )
    {
        NodeRestResponse topics = await bed.Cluster.Rest.GetAsync(node, "/v1/topics", cancellationToken);
        if (topics.IsOk)
        {
            IEnumerable<TopicEntry> own = topics
                .Body.GetProperty("topics")
                .EnumerateArray()
                .Select(static topic => new TopicEntry(topic.GetProperty("name").GetString()!, topic.GetProperty("id").GetString()!))
                .Where(topic => topic.Name.StartsWith(work.Topic, StringComparison.Ordinal));
            history.Observe(Operation.Topics, new TopicsValue { Topics = [.. own], IsCurrent = true }, node.Id);
        }
    }

    private static async Task StopAsync(TestBed bed)
    {
        foreach (Node node in bed.Cluster.Nodes.Where(node => node.IsRunning && !node.IsRemote))
        {
            int code = await node.StopAsync();
            if (code != 0)
            {
                bed.Note($"{node.Id} stopped with exit code {code}");
            }
        }
    }

    private RunDescription Describe(Trial trial, WorkloadPlan work, int count) =>
        new()
        {
            Id = trial.Name,
            Seed = trial.Seed,
            ProductVersion = typeof(TrialRunner).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion
                ?? "unknown",
            Commit = Environment.GetEnvironmentVariable("GOQUEUE_COMMIT"),
            Started = DateTimeOffset.UtcNow,
            Configuration = new RunConfiguration
            {
                Nodes = count,
                Topics =
                [
                    .. work.Topics.Select(one => new History.Format.TopicConfiguration
                    {
                        Name = one.Topic,
                        Partitions = one.Partitions,
                        ReplicationFactor = one.Replicas,
                        MinInSyncReplicas = one.MinInSync,
                        Queues = one.Chosen.Contains("queue") ? [one.SharedGroup] : [],
                        Cleanup = one.FreesSettled ? History.Format.TopicCleanup.Release : History.Format.TopicCleanup.Delete,
                        HasPriorities = one.HasPriorities,
                        Policy = one.Policy,
                        HasDurableLeases = one.Policy?.Concurrency is not null || one.Interface == ClientInterface.Sqs,
                        HasOrderedKeys = one.IsFifo,
                        IsSqsQueue = one.Interface == ClientInterface.Sqs,
                    }),
                ],
                Pipelines = work.Chosen.Contains("pipeline")
                    ?
                    [
                        new PipelineConfiguration
                        {
                            Input = work.Inputs.Topic,
                            Output = work.Topic,
                            Group = work.Inputs.ExclusiveGroup,
                        },
                    ]
                    : [],
                DoLeasesSurviveFaults = false,
                AreFaultsDrawn = trial.Mixing == Mixing.Drawn,
                RecoveryBoundMillis = (long)Healing.Bound.TotalMilliseconds,
                LeastReadPercent = MinReadPercent,
                SessionMillis = (long)GroupClients.Session.TotalMilliseconds,
                Other = new Dictionary<string, string>
                {
                    ["faults"] = trial.Faults,
                    ["settings"] = settings.Count > 0 ? string.Join(", ", settings) : "default",
                    ["workloads"] = string.Join(", ", work.Chosen) + (work.IsTiered ? " (tiered topics)" : null),
                    ["rate"] = $"{work.Rate} messages a second of {work.Bytes} bytes",
                    ["flush"] = "flush before acknowledgement (default)",
                },
            },
        };
}
