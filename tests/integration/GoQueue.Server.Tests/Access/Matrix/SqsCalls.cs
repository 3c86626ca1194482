using GoQueue.Server.Tests.Sqs;
using static GoQueue.Server.Tests.Access.Matrix.Roles;

namespace GoQueue.Server.Tests.Access.Matrix;

/// <summary>The SQS operations of the access matrix. <c>$name</c> is a value of the <see cref="Scene"/>.</summary>
internal static class SqsCalls
{
    private const string Queue = """{"QueueUrl":"$queue"}""";

    public static readonly Call[] All =
    [
        Operation("SendMessage", Producers, """{"QueueUrl":"$queue","MessageBody":"a"}"""),
        Operation("SendMessageBatch", Producers, """{"QueueUrl":"$queue","Entries":[{"Id":"a","MessageBody":"a"}]}"""),
        Operation("ReceiveMessage", Consumers, Queue),
        Operation("DeleteMessage", Consumers, """{"QueueUrl":"$queue","ReceiptHandle":"$handle"}"""),
        Operation("DeleteMessageBatch", Consumers, """{"QueueUrl":"$queue","Entries":[{"Id":"a","ReceiptHandle":"$handle"}]}"""),
        Operation("ChangeMessageVisibility", Consumers, """{"QueueUrl":"$queue","ReceiptHandle":"$handle","VisibilityTimeout":60}"""),
        Operation(
            "ChangeMessageVisibilityBatch",
            Consumers,
            """{"QueueUrl":"$queue","Entries":[{"Id":"a","ReceiptHandle":"$handle","VisibilityTimeout":60}]}"""
        ),
        Operation("GetCallerIdentity", Authenticated, "{}").Read(),
        Operation("GetQueueUrl", AnyRole, """{"QueueName":"$queue"}""").Read(),
        Operation("ListQueues", Authenticated, "{}").With("queue").Read(),
        Operation("ListDeadLetterSourceQueues", AnyRole, """{"QueueUrl":"$deadQueue"}""").Read(),
        Operation("GetQueueAttributes", AnyRole, """{"QueueUrl":"$queue","AttributeNames":["All"]}""").Read(),
        Operation("ListQueueTags", AnyRole, Queue).Read(),
        Operation("ListMessageMoveTasks", AnyRole, """{"SourceArn":"arn:aws:sqs:r:0:$deadQueue"}""").With("moveTask").Read(),
        Operation("CreateQueue", Operators, """{"QueueName":"$newQueue"}""").Scoped(),
        Operation("DeleteQueue", Operators, Queue),
        Operation("PurgeQueue", Operators, Queue),
        Operation("SetQueueAttributes", Operators, """{"QueueUrl":"$queue","Attributes":{"DelaySeconds":"1"}}"""),
        Operation("TagQueue", Operators, """{"QueueUrl":"$queue","Tags":{"a":"b"}}"""),
        Operation("UntagQueue", Operators, """{"QueueUrl":"$queue","TagKeys":["a"]}"""),
        Operation("AddPermission", Operators, """{"QueueUrl":"$queue","Label":"a","AWSAccountIds":["111111111111"],"Actions":["*"]}"""),
        Operation("RemovePermission", Operators, """{"QueueUrl":"$queue","Label":"$label"}"""),
        Operation(
            "StartMessageMoveTask",
            Processors,
            """{"SourceArn":"arn:aws:sqs:r:0:$deadQueue","DestinationArn":"arn:aws:sqs:r:0:$queue"}"""
        ),
        // The broker ignores the second parameter. It tells the scene which queue the handle names.
        Operation("CancelMessageMoveTask", Consumers, """{"TaskHandle":"$moveTask","Encodes":"$deadQueue"}"""),
    ];

    private static Call Operation(string name, Roles allowed, string body) =>
        new($"SQS {name}", allowed, valueOf => new SqsCall(name, Request.Expand(body, valueOf)));
}

internal sealed record SqsCall(string Operation, string Body) : Request
{
    public override async Task<Reply> SendAsync(SecureNode node, string? key)
    {
        SqsAnswer answer = await SqsClient.Of(node, key).TryAsync(Operation, Body);
        string? error = answer.Error switch
        {
            "AccessDenied" => Reply.Denied,
            "MissingAuthenticationToken" or "InvalidClientTokenId" => Reply.Unauthenticated,
            var other => other,
        };
        return new Reply(error, answer.Text);
    }
}
