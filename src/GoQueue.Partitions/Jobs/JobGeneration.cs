using System.Buffers;
using System.Collections.Immutable;
using GoQueue.Core;
using GoQueue.Core.Fields;
using GoQueue.Partitions.Cursors;

namespace GoQueue.Partitions.Jobs;

/// <summary>
/// Names a group's entries in the history. Entries are never rewritten, so an offset reset or a restore closes the generation, and the next
/// settlement opens another. The cursor holds the generations, which therefore follow a restored group to its new id.
/// </summary>
/// <param name="From">The generation has no entries below this offset.</param>
/// <param name="Below">An offset reset has invalidated the entries from this offset on.</param>
/// <param name="IsRestored">Whether the topic ids in the entries may be those of another cluster.</param>
public readonly record struct JobGeneration(long Id, Offset From, Offset Below, bool IsRestored)
{
    internal static readonly Offset Unbounded = new(long.MaxValue);

    internal bool IsOpen => Below == Unbounded && !IsRestored;

    /// <summary>Returns a cursor's generations after an offset reset.</summary>
    internal static ImmutableArray<JobGeneration> AfterReset(GroupCursor cursor, Offset next) =>
        next >= cursor.Start && cursor.Settled.Count == 0
            ? cursor.Generations
            : [.. cursor.Generations.Select(one => one with { Below = Offset.Min(one.Below, next) })];

    internal static void Write(IBufferWriter<byte> to, ImmutableArray<JobGeneration> all)
    {
        to.WriteInt32(all.Length);
        foreach (JobGeneration one in all)
        {
            to.WriteInt64(one.Id);
            to.WriteInt64(one.From.Value);
            to.WriteInt64(one.Below.Value);
            to.WriteBoolean(one.IsRestored);
        }
    }

    internal static ImmutableArray<JobGeneration> Read(ref FieldReader from)
    {
        JobGeneration[] all = new JobGeneration[from.ReadCount((3 * sizeof(long)) + 1, int.MaxValue)];
        for (int i = 0; i < all.Length; i++)
        {
            all[i] = new(from.ReadNumber(), new Offset(from.ReadNumber()), new Offset(from.ReadInt64()), from.ReadBoolean());
        }

        return [.. all];
    }
}
