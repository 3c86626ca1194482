using GoQueue.Core;
using GoQueue.Core.Scheduling;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Serving;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Groups;

namespace GoQueue.Kafka.Groups;

internal sealed partial class DeleteGroupsRequest
{
    private static readonly TimeSpan CleanupWait = TimeSpan.FromMilliseconds(250);

    /// <summary>The coordinator checks sessions periodically, so it needs this long to remove a member that has just expired.</summary>
    private static readonly TimeSpan EvictionWait = TimeSpan.FromMilliseconds(500);

    public async ValueTask HandleAsync(
        ResponseWriter to,
        IKafkaBroker broker,
        ClientNames names,
        TimeProvider time,
        CancellationToken cancellationToken
    )
    {
        DeleteGroupsResponse.Group[] groups = new DeleteGroupsResponse.Group[Groups.Length];
        bool hasWaited = false;
        for (int i = 0; i < groups.Length; i++)
        {
            KafkaError error = names.Group(Groups[i], AccessActions.Delete, out string group);
            error = error == KafkaError.None ? await names.AuthorizeTopicsOfAsync(group, cancellationToken) : error;
            ErrorCode outcome =
                error == KafkaError.None ? (await names.Latest.FindGroupAsync(group, cancellationToken)).Error.Code : ErrorCode.None;
            if (error == KafkaError.None && outcome == ErrorCode.None)
            {
                outcome = await DeleteAsync(group, broker, time, cancellationToken);
            }

            if (outcome == ErrorCode.GroupNotEmpty && !hasWaited)
            {
                hasWaited = true;
                await Task.Delay(EvictionWait, time, cancellationToken);
                outcome = await DeleteAsync(group, broker, time, cancellationToken);
            }

            groups[i] = new DeleteGroupsResponse.Group
            {
                Name = Groups[i],
                Error =
                    error != KafkaError.None ? error
                    : outcome == ErrorCode.UnknownGroup ? KafkaError.GroupIdNotFound
                    : outcome == ErrorCode.PreconditionFailed ? KafkaError.NotCoordinator // a concurrent change; the client retries
                    : outcome.ToGroupError(),
            };
        }

        new DeleteGroupsResponse { Groups = groups }.Write(to);
    }

    /// <summary>
    /// After the deletion is committed, the broker searches all partitions for the group's cursors. That cleanup has no visible effect, so
    /// the response waits only briefly for it.
    /// </summary>
    private static async ValueTask<ErrorCode> DeleteAsync(
        string name,
        IKafkaBroker broker,
        TimeProvider time,
        CancellationToken cancellationToken
    )
    {
        broker.Image.TryGetGroup(name, out GroupImage? group);
        Task<Error> deleting = broker.Groups.DeleteAsync(name, CancellationToken.None).AsTask();
        do
        {
            await TaskWaiting.EitherAsync(deleting, Task.Delay(CleanupWait, time, cancellationToken));
            cancellationToken.ThrowIfCancellationRequested();
        } while (!deleting.IsCompleted && (group is null || broker.Image.TryGetGroup(group.Id, out _)));

        return deleting.IsCompleted ? (await deleting).Code : ErrorCode.None;
    }
}
