using GoQueue.Broker;
using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Groups;
using GoQueue.Sqs.Queues;
using GoQueue.Sqs.Wire;

namespace GoQueue.Sqs.Serving;

/// <summary>One request in progress, with the lookups and checks that the handlers share.</summary>
internal sealed record SqsCall(SqsListener Listener, BrokerApi Broker, SqsRequest Request, ISqsCaller Caller, ResponseWriter Response)
{
    public Parameters Parameters => Request.Parameters;

    public MetadataImage Image => Broker.Metadata.Image;

    public UnixMillis Now => UnixMillis.From(Listener.Time);

    /// <summary>The queue that the request names. Only the last segment of its URL matters.</summary>
    public string QueueName =>
        QueueNames.FromUrl(
            Parameters.Text("QueueUrl") ?? (Request.Path.Length > 1 ? Request.Path : throw SqsException.Missing("QueueUrl"))
        );

    public string UrlOf(string queue) => $"{Caller.Endpoint}/{Listener.Account}/{queue}";

    public string ArnOf(string queue) => $"arn:aws:sqs:{Listener.Region}:{Listener.Account}:{queue}";

    /// <summary>Waits until this node knows all changes from before the call.</summary>
    public async ValueTask CatchUpAsync() =>
        SqsException.ThrowIfFailed(await Broker.Offsets.CatchUpAsync(Caller.Gone) ?? Image.Role.Unrestored);

    /// <summary>
    /// Authorizes an action on a queue's topic. An action that changes the state of the queue's group is authorized on the group too.
    /// </summary>
    public void Authorize(string queue, AccessActions action)
    {
        string topic = Caller.ToInternal(queue);
        SqsException.ThrowIfFailed(Caller.Authorize(action, ResourceKind.Topic, topic));
        if (action is AccessActions.Consume or AccessActions.Alter or AccessActions.Delete)
        {
            SqsException.ThrowIfFailed(Caller.Authorize(action, ResourceKind.Group, QueueSettings.GroupOf(topic)));
        }

        QueuePolicy.CheckTransport(this, Find(queue)?.Attribute(AttributeRules.Policy));
    }

    /// <summary>Requires one of two permissions. A denial names the second.</summary>
    public void AuthorizeEither(AccessActions one, AccessActions other, ResourceKind kind, string name) =>
        SqsException.ThrowIfFailed(Caller.Authorize(Caller.IsAllowed(one, kind, name) ? one : other, kind, name));

    /// <summary>Authorizes and finds the request's queue. It reads the quorum only if this node does not know the queue.</summary>
    public async ValueTask<SqsQueue> OpenAsync(AccessActions action)
    {
        string name = QueueName;
        Authorize(name, action);
        return Find(name) ?? await FindLatestAsync(name) ?? throw SqsException.NoQueue();
    }

    /// <summary>Like <see cref="OpenAsync"/>, but always with the latest settings.</summary>
    public async ValueTask<SqsQueue> OpenLatestAsync(AccessActions action)
    {
        string name = QueueName;
        Authorize(name, action);
        return await FindLatestAsync(name) ?? throw SqsException.NoQueue();
    }

    public async ValueTask<SqsQueue?> FindLatestAsync(string name)
    {
        await CatchUpAsync();
        return Find(name);
    }

    public SqsQueue? Find(string name) => SqsQueue.Find(Image, name, Caller.ToInternal(name));
}
