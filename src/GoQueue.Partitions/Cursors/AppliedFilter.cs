using System.Text;
using GoQueue.Core;

namespace GoQueue.Partitions.Cursors;

/// <summary>The filter that a group's polls last used in a partition. The default value means that no poll has used one.</summary>
/// <param name="Id">See <see cref="IdOf"/>.</param>
/// <param name="Since">Messages below this offset may have been delivered or skipped under another filter.</param>
public readonly record struct AppliedFilter(long Id, Offset Since)
{
    /// <summary>Returns a hash of a filter's text, or 0 for no filter.</summary>
    public static long IdOf(string? filter) => filter is null ? 0 : (long)Murmur3.Hash128(Encoding.UTF8.GetBytes(filter)).Low | 1;

    /// <summary>Returns whether the given filter is the only one that polls can have applied to a message.</summary>
    public bool Decided(Offset message, string? filter) => message >= Since && Id == IdOf(filter);
}
