using GoQueue.Core;

namespace GoQueue.Sqs.Messages;

/// <summary>
/// The recent responses of this node to receives with a ReceiveRequestAttemptId, so that a retry gets the same messages. Thread-safe.
/// </summary>
internal sealed class ReceiveAttempts(TimeProvider time)
{
    private const long MaxBytes = 16 << 20;
    private const int BytesPerMessage = 1024;

    private static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(5);

    private readonly Lock gate = new();
    private readonly Dictionary<(GroupId Queue, string Id), Attempt> byId = [];
    private readonly Queue<Attempt> inOrder = [];
    private long bytes;

    public void Add(GroupId queue, string id, List<ReceivedMessage> messages)
    {
        long size = messages.Sum(static one =>
            BytesPerMessage + one.Body.Length + one.Attributes.Sum(static attribute => (long)attribute.Size)
        );
        Attempt attempt = new((queue, id), messages, size, time.GetTimestamp());
        lock (gate)
        {
            byId[attempt.Key] = attempt;
            inOrder.Enqueue(attempt);
            bytes += size;
            Evict();
        }
    }

    public List<ReceivedMessage>? Find(GroupId queue, string id)
    {
        lock (gate)
        {
            Evict();
            return byId.GetValueOrDefault((queue, id))?.Messages;
        }
    }

    private void Evict()
    {
        while (inOrder.TryPeek(out Attempt? oldest) && (bytes > MaxBytes || time.GetElapsedTime(oldest.Time) > Lifetime))
        {
            bytes -= inOrder.Dequeue().Bytes;
            if (ReferenceEquals(byId.GetValueOrDefault(oldest.Key), oldest))
            {
                byId.Remove(oldest.Key);
            }
        }
    }

    private sealed record Attempt((GroupId Queue, string Id) Key, List<ReceivedMessage> Messages, long Bytes, long Time);
}
