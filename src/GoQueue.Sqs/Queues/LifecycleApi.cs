using GoQueue.Broker.Groups;
using GoQueue.Core;
using GoQueue.Core.Peers;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Groups;
using GoQueue.Sqs.Serving;
using GoQueue.Sqs.Wire;

namespace GoQueue.Sqs.Queues;

/// <summary>CreateQueue, DeleteQueue and PurgeQueue.</summary>
internal static class LifecycleApi
{
    public static async Task CreateAsync(SqsCall call)
    {
        string name = call.Parameters.Text("QueueName") ?? throw SqsException.Missing("QueueName");
        bool isFifo = QueueNames.IsFifo(name);
        IReadOnlyList<KeyValuePair<string, string>> given = call.Parameters.TextMap("Attributes");
        bool wantsFifo = given.Any(static one =>
            one.Key.Trim() == AttributeRules.FifoQueue && one.Value.Trim().Equals("true", StringComparison.OrdinalIgnoreCase)
        );
        if (!QueueNames.IsValid(name) || isFifo != wantsFifo)
        {
            throw SqsException.Invalid(
                wantsFifo
                    ? "The name of a FIFO queue can only include alphanumeric characters, hyphens, or underscores, "
                        + "must end with .fifo suffix and be 1 to 80 in length."
                    : "Can only include alphanumeric characters, hyphens, or underscores. 1 to 80 in length"
            );
        }

        call.Authorize(name, AccessActions.Describe);
        Dictionary<string, string> attributes = AttributeRules.Normalize(given, isFifo, isNew: true);
        Encryption.Check(call, attributes);
        QueueDocument tagged = QueueDocument.Empty with
        {
            Tags = TagApi.Add([], [.. call.Parameters.TextMap("tags"), .. call.Parameters.TextMap("Tags")], name),
        };
        if (await call.FindLatestAsync(name) is null)
        {
            if (call.Image.Level < FeatureLevel.SqsQueues)
            {
                throw new SqsException(
                    SqsErrorCode.UnsupportedOperation,
                    "Queues are available once every node runs this release and the upgrade is finalized."
                );
            }

            await new QueueCreation(call, name, attributes, tagged).RunAsync();
        }

        SqsQueue queue = call.Find(name)
            ?? throw new SqsException(SqsErrorCode.ServiceUnavailable, "The queue was deleted during its creation.");
        CheckSame(call, queue, attributes, tagged);
        call.Response.Write("QueueUrl", call.UrlOf(name));
    }

    /// <summary>The topic goes first, so that a repeated request still finds the group that says whose topic it is.</summary>
    public static async Task DeleteAsync(SqsCall call)
    {
        string name = call.QueueName;
        call.Authorize(name, AccessActions.Delete);
        SqsQueue? queue = await call.FindLatestAsync(name);
        GroupImage group = queue?.Group
            ?? QueueSettings.FindGroup(call.Image, call.Caller.ToInternal(name))
            ?? throw SqsException.NoQueue();
        if (group.Members.Count > 0)
        {
            throw SqsException.Invalid($"The group {group.Name} of the queue has members. Stop those consumers first.");
        }

        if (queue is { Document.OwnsTopic: true })
        {
            SqsException.ValueOf(await call.Broker.Topics.DeleteByIdAsync(queue.Topic.Id, CancellationToken.None));
        }
        else if (queue is not null)
        {
            await queue.ChangeAsync(call, static stored =>
                stored.Topics.Count == 0 || QueueDocument.Of(stored.Queue!).OwnsTopic
                    ? throw SqsException.NoQueue()
                    : QueueCreation.Initial(ownsTopic: false)
            );
        }

        // The queue no longer exists, so a concurrent CreateQueue may have taken the group over.
        string topic = call.Caller.ToInternal(name);
        Error error = await call.Broker.Groups.DeleteIfAsync(group.Name, IsLeftOver, CancellationToken.None);
        SqsException.ThrowIfFailed(error.Code == ErrorCode.UnknownGroup ? null : error);

        bool IsLeftOver(GroupImage now) =>
            now.Id == group.Id
            && (
                queue is { Document.OwnsTopic: false }
                    ? !now.Declares(topic)
                    : now.Version == group.Version || (now.Declares(topic) && !call.Image.TryGetTopic(topic, out _))
            );
    }

    /// <summary>Purges only the queue's group, so other readers of the topic keep their messages.</summary>
    public static async Task PurgeAsync(SqsCall call)
    {
        SqsQueue queue = await call.OpenLatestAsync(AccessActions.Alter);
        Error error = (
            await call.Broker.Purges.PurgeAsync(
                new PurgeRequest(queue.Topic.Name, queue.Group.Name, IsDryRun: false) { FreesSpace = true },
                CancellationToken.None
            )
        ).Error;
        SqsException.ThrowIfFailed(error);

        // In the other order, a message that is sent in between would be purged, and its id would block a new send.
        if (queue.IsFifo)
        {
            await queue.ChangeDocumentAsync(call, static stored => stored with { Purges = stored.Purges + 1 });
        }
    }

    /// <summary>As at AWS, only the attributes in the request are compared.</summary>
    private static void CheckSame(SqsCall call, SqsQueue queue, Dictionary<string, string> attributes, QueueDocument tagged)
    {
        Dictionary<string, string> stored = AttributeApi.Describe(call, queue);
        foreach ((string name, string value) in attributes.OrderBy(static one => one.Key, StringComparer.Ordinal))
        {
            bool isSame = name switch
            {
                AttributeRules.FifoQueue => true,
                AttributeRules.MaximumMessageSize => value == stored[name] || value == queue.Attribute(name),
                AttributeRules.RedrivePolicy => RedrivePolicy.Parse(value) == RedrivePolicy.Of(queue, call.Caller),
                AttributeRules.Policy or AttributeRules.RedriveAllowPolicy => System.Text.Json.Nodes.JsonNode.DeepEquals(
                    PolicyText.Parse(value),
                    PolicyText.Parse(stored[name])
                ),
                _ => value == stored[name],
            };
            if (!isSame)
            {
                throw new SqsException(
                    SqsErrorCode.QueueNameExists,
                    $"A queue already exists with the same name and a different value for attribute {name}"
                );
            }
        }

        if (tagged.Tags.Any(tag => !queue.Document.Tags.Contains(tag)))
        {
            throw new SqsException(SqsErrorCode.QueueNameExists, "A queue already exists with the same name and different tags");
        }
    }
}
