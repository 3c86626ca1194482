using System.Collections.Frozen;
using GoQueue.Sqs.Messages;
using GoQueue.Sqs.MoveTasks;
using GoQueue.Sqs.Queues;
using GoQueue.Sqs.Wire;

namespace GoQueue.Sqs.Serving;

/// <summary>One operation of the SQS API.</summary>
public sealed class SqsOperation
{
    private static readonly FrozenDictionary<string, SqsOperation> ByName = new SqsOperation[]
    {
        new("SendMessage", SendApi.SendAsync),
        new("SendMessageBatch", SendApi.SendBatchAsync),
        new("ReceiveMessage", ReceiveApi.ReceiveAsync),
        new("DeleteMessage", SettleApi.DeleteAsync) { HasResult = false },
        new("DeleteMessageBatch", SettleApi.DeleteBatchAsync),
        new("ChangeMessageVisibility", SettleApi.ChangeVisibilityAsync) { HasResult = false },
        new("ChangeMessageVisibilityBatch", SettleApi.ChangeVisibilityBatchAsync),
        new("GetQueueUrl", ListApi.GetUrlAsync),
        new("ListQueues", ListApi.ListAsync),
        new("ListDeadLetterSourceQueues", ListApi.ListSourcesAsync),
        new("GetQueueAttributes", AttributeApi.GetAsync),
        new("ListQueueTags", TagApi.ListAsync),
        new("ListMessageMoveTasks", MoveTaskApi.ListAsync),
        new("CreateQueue", LifecycleApi.CreateAsync) { IsAudited = true },
        new("DeleteQueue", LifecycleApi.DeleteAsync) { IsAudited = true, HasResult = false },
        new("PurgeQueue", LifecycleApi.PurgeAsync) { IsAudited = true, HasResult = false },
        new("SetQueueAttributes", AttributeApi.SetAsync) { IsAudited = true, HasResult = false },
        new("TagQueue", TagApi.TagAsync) { IsAudited = true, HasResult = false },
        new("UntagQueue", TagApi.UntagAsync) { IsAudited = true, HasResult = false },
        new("AddPermission", PermissionApi.AddAsync) { IsAudited = true, HasResult = false },
        new("RemovePermission", PermissionApi.RemoveAsync) { IsAudited = true, HasResult = false },
        new("StartMessageMoveTask", MoveTaskApi.StartAsync) { IsAudited = true },
        new("CancelMessageMoveTask", MoveTaskApi.CancelAsync) { IsAudited = true },
        new(AwsServices.GetCallerIdentity, IdentityApi.GetAsync),
    }.ToFrozenDictionary(static operation => operation.Name, StringComparer.Ordinal);

    private SqsOperation(string name, Func<SqsCall, Task> handle)
    {
        Name = name;
        Handle = handle;
    }

    public static IReadOnlyList<SqsOperation> All => ByName.Values;

    public string Name { get; }

    /// <summary>Whether the operation is administrative.</summary>
    public bool IsAudited { get; private init; }

    public bool HasResult { get; private init; } = true;

    internal Func<SqsCall, Task> Handle { get; }

    internal static SqsOperation Find(string name) =>
        ByName.GetValueOrDefault(name)
        ?? throw new SqsException(SqsErrorCode.InvalidAction, $"The action {SqsException.Quote(name)} is not valid for this endpoint.");
}
