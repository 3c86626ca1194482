namespace GoQueue.Chaos.Commands;

/// <summary>What <c>--help</c> prints.</summary>
internal static class Usage
{
    public const string Text = """
        goqueue verify: run a cluster under injected faults and check the client history for anomalies.

        usage: goqueue verify [OPTIONS]                  or: goqueue-chaos run [OPTIONS]
               goqueue verify check HISTORY              check a recorded history
               goqueue verify mutate HISTORY [OPTIONS]   inject known anomalies into a history to test the checker
               goqueue verify export HISTORY [OPTIONS]   export a history for other checkers
               goqueue verify report HISTORY...          generate an HTML report; --to FILE, default report.html
               goqueue verify list                       list the faults and whether this machine supports them

        A run consists of one or more trials. Each trial starts a cluster, runs client workloads, injects and heals faults, and waits
        for recovery. It then reads every partition from every replica, compares the replicas' files and checks the history.
        The last line of output is valid, invalid or unknown, with exit code 0, 1 or 2.

        Faults (these options can be combined; the default is one trial with a mixture of all faults)
          --faults A,B,...       one trial per fault; `all` for every supported brief fault, `none` for a trial without faults,
                                 `lasting` for the faults that stay while the other nodes must serve their partitions,
                                 `identity` for an operator's mistakes with node ids and data directories
          --pairs N              N random pairs of overlapping faults
          --mixtures N           N trials with a random mixture of all faults
          --soak                 run mixtures with new seeds until stopped
          --per-trial N          run N single faults or pairs in sequence in each trial; the cluster recovers between them
          --only TRIAL           run only this trial; with the same --seed, this reproduces a trial of an earlier run
          --dry-run              list the trials and their faults without running them
          --seconds N            duration of each trial until its last fault ends; default 60
          --seed N               random seed for the fault schedule and the workloads; default: a random seed, which is printed

        Cluster
          --nodes N              3 to 9; default 3, or more if a fault requires it
          --set KEY=VALUE        goqueue-server setting for all nodes, such as metadata.engine=dotnext; repeatable
          --tiered               use tiered topics without local retention, and a directory as the object store
          --plain                run on loopback, and inject only the faults that need no root
          --bin DIR              directory that contains goqueue-server; default: the directory of this program
          --server PROGRAM       run this program instead of goqueue-server (goqueue-chaos run only; used by make chaos-bugs)
          --attach A,B,...       HTTP addresses of all nodes of a running cluster: n1=http://host:8080,...
                                 The run creates a topic there and keeps the existing data.
          --tls-ca FILE          with --attach and https addresses, the PEM file of the cluster's CA
          --key-file FILE        with --attach, the file that contains an admin's API key
          --hook ACTION=COMMAND  with --attach, the command for kill, start, pause, resume, cut or heal:
                                 --hook kill='ssh {node} pkill -9 goqueue-server'

        Clients
          --interface NAME       native (the client library and REST; default), kafka (a standard Kafka client runs the workloads
                                 log, idempotent, offsets, group and transaction), or sqs (the workloads queue, fifo, fanout and
                                 fifo-fanout use SQS queues and SNS topics with three queues; not with --attach)
          --workloads A,B        log, idempotent, offsets, register, queue, group, delay, transaction, pipeline, repeat, priority,
                                 limits, idle; default all
          --rate N               total messages per second across all producers; default 200
          --bytes N              message size; default 200
          --topic NAME           default chaos
          --partitions N         default 3
          --replicas N           replication factor; default 3
          --min-isr N            minimum number of in-sync replicas; default 2

        Results
          --out DIR              default goqueue-chaos/DATE; contains a summary report.html and one directory per trial with
                                 history.jsonl, report.html and the node logs

        Options of the subcommands
          check   --json prints the verdict as JSON.
          export  --format jepsen (EDN as used by jepsen.tests.kafka; default) or intervals (invocation and completion of each
                  register operation, as JSON lines); --to FILE.
          mutate  --seed N; --to FILE writes one mutated history. Without --to, every kind of mutation is tested and a score is printed.

        A run removes its namespaces, disks and processes when it ends, even after Ctrl-C. If a run is killed, the next run cleans up.
        """;
}
