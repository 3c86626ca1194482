using System.Runtime.CompilerServices;

namespace GoQueue.Client;

/// <summary>
/// The default of interface members that were added after the first release, so that older implementations still compile.
/// </summary>
internal static class MissingMember
{
    public static NotSupportedException Of(object implementation, [CallerMemberName] string member = "") =>
        new($"{implementation.GetType().Name} does not implement {member}");
}
