using GoQueue.Consensus.Core;
using GoQueue.Core;

namespace GoQueue.Consensus.Tests.Cluster;

/// <summary>
/// What each voter has on its device, in the order in which it came there, and a complaint for everything that was called decided while
/// fewer than a majority of all voters had it. What a device holds is written down before the protocol hears of it, so that nobody can
/// count it sooner.
/// </summary>
internal sealed class CommitTrace(int voters)
{
    private readonly Lock gate = new();
    private readonly Dictionary<NodeId, Device> devices = [];
    private readonly List<string> complaints = [];

    /// <summary>Entries that were decided, as each voter found out.</summary>
    public int Decisions { get; private set; }

    public IReadOnlyList<string> Complaints
    {
        get
        {
            lock (gate)
            {
                return [.. complaints];
            }
        }
    }

    /// <summary>Everything that is there after a start is durable.</summary>
    public void Started(NodeId node, RaftStart start) => With(node, device =>
        {
            device.Covered = start.Entries.Count > 0 ? start.Entries[0].Index - 1 : start.Snapshot?.Index ?? 0;
            device.Terms = start.Entries.ToDictionary(static entry => entry.Index, static entry => entry.Term);
            device.End = device.Covered + start.Entries.Count;
            device.Commit = start.Commit;
        });

    public void Flushed(NodeId node, long upTo, Func<long, long> termAt) => With(node, device =>
        {
            for (long index = device.End + 1; index <= upTo; index++)
            {
                device.Terms[index] = termAt(index);
            }

            device.End = Math.Max(device.End, upTo);
        });

    public void Cut(NodeId node, long from) => With(node, device => device.End = Math.Min(device.End, from - 1));

    public void Installed(NodeId node, long snapshot) => With(node, device => device.Covered = device.End = snapshot);

    public void Decided(NodeId node, long index, long term) => With(node, device =>
        {
            if (index <= device.Commit)
            {
                return;
            }

            Decisions += (int)(index - device.Commit);
            device.Commit = index;
            int holders = devices.Values.Count(other => other.Holds(index, term));
            if (2 * holders <= voters)
            {
                complaints.Add($"{node} calls entry {index} of term {term} decided, and {holders} of {voters} have it on their devices");
            }
        });

    private void With(NodeId node, Action<Device> work)
    {
        lock (gate)
        {
            if (!devices.TryGetValue(node, out Device? device))
            {
                devices.Add(node, device = new Device());
            }

            work(device);
        }
    }

    private sealed class Device
    {
        /// <summary>A snapshot stands for the entries up to here.</summary>
        public long Covered;
        public long End;
        public long Commit;
        public Dictionary<long, long> Terms = [];

        public bool Holds(long index, long term) => index <= Covered || (index <= End && Terms.GetValueOrDefault(index, -1) == term);
    }
}

/// <summary>A protocol with its trace; its device is slow now and then, so that what is written and what is flushed differ.</summary>
internal class TracedCore : IRaftCore
{
    private static readonly TimeSpan SlowFlush = TimeSpan.FromMilliseconds(3);
    private readonly IRaftCore core;
    private readonly CommitTrace trace;
    private readonly Random random;
    private readonly NodeId node;

    public TracedCore(IRaftCore core, RaftStart start, CommitTrace trace, int seed)
    {
        this.core = core;
        this.trace = trace;
        random = new Random(seed);
        node = start.Self.Node;
        trace.Started(node, start);
    }

    public RaftRole Role => core.Role;

    public long Term => core.Term;

    public HardState HardState => core.HardState;

    public MemberId? Leader => core.Leader;

    public RaftLog Log => core.Log;

    public long Commit => core.Commit;

    public long Durable => core.Durable;

    public RaftSnapshot? Snapshot => core.Snapshot;

    public RaftConfiguration Configuration => core.Configuration;

    public bool HasCommittedInTerm => core.HasCommittedInTerm;

    public TimeSpan LeaseUntil => core.LeaseUntil;

    public ElectionTimeouts Timeouts => core.Timeouts;

    public MemberId? TransferTarget => core.TransferTarget;

    public virtual Error? ProposalError => core.ProposalError;

    public RaftConfiguration ConfigurationAt(long index) => core.ConfigurationAt(index);

    public MemberProgress? ProgressOf(MemberId id) => core.ProgressOf(id);

    public bool IsCaughtUp(MemberProgress peer) => core.IsCaughtUp(peer);

    public Error? Check(MembershipChange change) => core.Check(change);

    public virtual void Step(RaftInput input, TimeSpan at, List<RaftEffect> into)
    {
        if (input is RaftInput.Flushed flushed)
        {
            if (random.Next(4) == 0)
            {
                Thread.Sleep(SlowFlush);
            }

            trace.Flushed(node, flushed.Index, core.Log.TermAt);
        }
        else if (input is RaftInput.SnapshotInstalled installed)
        {
            trace.Installed(node, installed.Snapshot.Index);
        }

        int before = into.Count;
        core.Step(input, at, into);
        foreach (RaftEffect.TruncateLog cut in into.Skip(before).OfType<RaftEffect.TruncateLog>())
        {
            trace.Cut(node, cut.FromIndex);
        }

        trace.Decided(node, core.Commit, core.Log.TermAt(core.Commit));
    }
}

/// <summary>The same for one with threads of its own.</summary>
internal class TracedEngine(IRaftEngine engine, RaftStart start, CommitTrace trace, int seed)
    : TracedCore(engine, start, trace, seed),
        IRaftEngine
{
    public void Begin() => engine.Begin();

    public void End() => engine.End();

    public void Abstain(bool abstains) => engine.Abstain(abstains);

    public ValueTask StopAsync() => engine.StopAsync();
}
