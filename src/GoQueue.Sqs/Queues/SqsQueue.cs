using System.Globalization;
using GoQueue.Broker.Groups;
using GoQueue.Metadata;
using GoQueue.Metadata.Groups;
using GoQueue.Metadata.Topics;
using GoQueue.Sqs.Serving;
using GoQueue.Sqs.Wire;

namespace GoQueue.Sqs.Queues;

/// <summary>A queue according to one metadata image.</summary>
/// <param name="Name">The name that the client uses.</param>
internal sealed record SqsQueue(string Name, TopicImage Topic, GroupImage Group)
{
    public GroupSettings Settings => Group.Settings!;

    public QueueDocument Document => field ??= QueueDocument.Of(Settings.Queue!);

    public bool IsFifo => QueueNames.IsFifo(Name);

    /// <summary>A timeout of 0 is stored as 1 ms. An operator can set any other value, which is rounded up.</summary>
    public int VisibilitySeconds =>
        (Settings.VisibilityMillis ?? Topic.Settings.VisibilityMillis) is > 1 and int millis ? (millis + 999) / 1000 : 0;

    public int DelaySeconds => Settings.Queue!.DelayMillis / 1000;

    public static SqsQueue? Find(MetadataImage image, string name, string internalName) =>
        image.TryGetTopic(internalName, out TopicImage? topic) && QueueSettings.FindGroup(image, internalName) is { } group
            ? new SqsQueue(name, topic, group)
            : null;

    /// <summary>A FIFO lease ends with the retention period, because its expired message would block the rest of its message group.</summary>
    public TimeSpan LeaseFor(int seconds) =>
        IsFifo
        && Topic.Settings is { RetentionMillis: > 0 and long retention, KeepUnsettled: false }
        && Topic.Settings.CleanupPolicy.Deletes()
            ? TimeSpan.FromMilliseconds(Math.Min(seconds * 1000L, retention))
            : TimeSpan.FromSeconds(seconds);

    /// <summary>Returns a stored attribute or its default; empty if it has neither.</summary>
    public string Attribute(string name) => Document.Attributes.GetValueOrDefault(name) ?? AttributeRules.DefaultOf(name);

    public int Number(string name) => int.Parse(Attribute(name), CultureInfo.InvariantCulture);

    /// <summary>Changes the settings of the queue's group.</summary>
    /// <param name="change">Gets the latest settings. Called again after a concurrent change.</param>
    public async Task ChangeAsync(SqsCall call, Func<GroupSettings, GroupSettings> change)
    {
        DeclareGroupRequest request = new(Group.Name, DeclareMode.Alter, stored =>
            stored.Queue is null ? throw SqsException.NoQueue() : change(stored)
        );
        SqsException.ValueOf(await call.Broker.GroupAdmin.DeclareAsync(request, CancellationToken.None));
    }

    /// <inheritdoc cref="ChangeAsync"/>
    public Task ChangeDocumentAsync(SqsCall call, Func<QueueDocument, QueueDocument> change) =>
        ChangeAsync(call, stored =>
            stored with
            {
                Queue = stored.Queue! with { Document = change(QueueDocument.Of(stored.Queue)).ToJson() },
            }
        );
}
