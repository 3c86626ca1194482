using GoQueue.Broker.Controller;
using GoQueue.Core;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata;
using GoQueue.Metadata.Commands;

namespace GoQueue.Broker.Groups;

/// <summary>Groups that this node is making. All who ask for the same one meanwhile wait for one command: thousands may join a new group at the same moment.</summary>
internal sealed class GroupCreations(IMetadataLog metadata, CancellationToken stopping)
{
    private readonly Dictionary<string, Task<Result<MetadataOutcome>>> underWay = []; // under itself

    public async ValueTask<Result<MetadataOutcome>> CreateAsync(CreateGroupCommand command, CancellationToken cancellationToken)
    {
        Task<Result<MetadataOutcome>>? creation;
        lock (underWay)
        {
            if (!underWay.TryGetValue(command.Name, out creation))
            {
                underWay.Add(command.Name, creation = DecideAsync(command));
            }
        }

        return await creation.UnlessCancelledAsync(cancellationToken);
    }

    /// <summary>Goes on whoever gives up.</summary>
    private async Task<Result<MetadataOutcome>> DecideAsync(CreateGroupCommand command)
    {
        await Task.Yield(); // so that it is noted before it is over
        try
        {
            return await metadata.DecideAsync(command, stopping);
        }
        catch (OperationCanceledException)
        {
            return new Error(ErrorCode.ShuttingDown, "this node is shutting down");
        }
        finally
        {
            lock (underWay)
            {
                underWay.Remove(command.Name);
            }
        }
    }
}
