using GoQueue.Cli.Failures;
using GoQueue.Client;
using ErrorCode = GoQueue.Core.ErrorCode;

namespace GoQueue.Cli.Access;

/// <summary>
/// Reports errors of operations that revoke access. The cluster rejects removing its last admin unless the request is forced.
/// </summary>
internal static class Removal
{
    /// <param name="list">The command that lists the existing entries.</param>
    public static async Task<T> RunAsync<T>(Task<T> removal, string list)
    {
        try
        {
            return await removal;
        }
        catch (GoQueueException refused) when (refused.Code == ErrorCode.PreconditionFailed)
        {
            throw CommandFailure.Refused(
                refused.Detail,
                $"check the existing entries with `{list}`; use --force to remove the last admin's access",
                refused
            );
        }
    }
}
