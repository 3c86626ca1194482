using GoQueue.Cli.Failures;
using GoQueue.Client;
using ErrorCode = GoQueue.Core.ErrorCode;

namespace GoQueue.Cli.Access;

/// <summary>Taking away what lets people in. The cluster refuses to lose its last admin unless it is forced to.</summary>
internal static class Removal
{
    /// <param name="list">The command that shows what there is.</param>
    public static async Task<T> RunAsync<T>(Task<T> removal, string list)
    {
        try
        {
            return await removal;
        }
        catch (GoQueueException refused) when (refused.Code == ErrorCode.PreconditionFailed)
        {
            throw CommandFailure.Refused(
                refused.Detail, $"check the existing entries with `{list}`; use --force to remove the last admin's access", refused);
        }
    }
}
