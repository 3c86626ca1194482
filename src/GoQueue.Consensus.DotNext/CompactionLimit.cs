using GoQueue.Consensus.Core;
using GoQueue.Consensus.State;

namespace GoQueue.Consensus.DotNext;

/// <summary>
/// Keeps entries in the leader's memory for a slightly lagging member that has proposed commands. DotNext sends each member one request at
/// a time, so the majority can pass two snapshots during one slow request. A snapshot would not give the member its commands' results.
/// </summary>
internal static class CompactionLimit
{
    /// <summary>Returns the last index to discard, at most <paramref name="maxExtraEntries"/> below <paramref name="wanted"/>.</summary>
    public static long Find(RaftLog log, long wanted, IEnumerable<MemberProgress> members, int maxExtraEntries)
    {
        long lowest = Math.Max(log.BaseIndex, wanted - maxExtraEntries);
        return members
            .Where(member => member.Match >= lowest && member.Match < wanted && HasProposed(log, member.Id))
            .Select(static member => member.Match)
            .DefaultIfEmpty(wanted)
            .Min();
    }

    private static bool HasProposed(RaftLog log, MemberId member)
    {
        for (long index = log.LastIndex; index > log.BaseIndex; index--)
        {
            RaftEntry entry = log[index];
            if (entry.Kind == RaftEntryKind.Command && CommandEnvelope.TryReadHead(entry.Payload.Span)?.Client == member.Incarnation)
            {
                return true;
            }
        }

        return false;
    }
}
