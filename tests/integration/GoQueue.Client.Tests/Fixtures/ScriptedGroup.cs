using System.Collections.Concurrent;
using Google.Protobuf;
using GoQueue.Contracts.V1;
using GoQueue.Core;
using ErrorCode = GoQueue.Core.ErrorCode;

namespace GoQueue.Client.Tests.Fixtures;

/// <summary>The leases of one group in memory. No clock: leases end when a test says so.</summary>
internal sealed class ScriptedGroup
{
    private readonly Lock gate = new();
    private readonly Dictionary<(string TopicId, int Partition), Place> places = [];
    private TaskCompletionSource changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long deliveries = 1;

    /// <summary>Every settled part: what became of it, its partition, first offset and count.</summary>
    public ConcurrentQueue<(string Call, int Partition, long First, int Count, string? Reason, long? Millis)> Settled { get; } = new();

    /// <summary>Requests of a kind, in order.</summary>
    public ConcurrentQueue<IMessage> Requests { get; } = new();

    /// <summary>Asked for every part; a code refuses it.</summary>
    public Func<string, Lease, ErrorCode> OnSettle { get; set; } = (_, _) => ErrorCode.None;

    /// <summary>Answers a heartbeat; null: UNKNOWN_MEMBER.</summary>
    public Func<GroupsHeartbeatRequest, GroupsHeartbeatResponse?> OnHeartbeat { get; set; } =
        request => new GroupsHeartbeatResponse { Epoch = request.Epoch, Assignment = { request.Owned.Partitions } };

    /// <summary>What a member gets that joins.</summary>
    public Func<GroupsJoinRequest, AssignedPartition[]> OnJoin { get; set; } = _ => [];

    /// <summary>So many joins are done and not answered in time.</summary>
    public int LostJoins { get; set; }

    /// <summary>Asked for every commit; a code refuses it.</summary>
    public Func<GroupsCommitRequest, ErrorCode> OnCommit { get; set; } = _ => ErrorCode.None;

    /// <summary>Partitions that members get messages of.</summary>
    public int[] Readable { get; set; } = [];

    /// <summary>The response to Describe; null fails with UNKNOWN_GROUP.</summary>
    public GroupsDescribeResponse? Description { get; set; }

    /// <summary>Overrides the size of each poll, which otherwise depends on the consumer's speed.</summary>
    public int? PollSize { get; set; }

    /// <summary>Whether poll responses invite acknowledgements.</summary>
    public bool AcceptsAcks { get; set; }

    /// <summary>Whether polls ignore their acknowledgements, like an older broker.</summary>
    public bool IgnoresAcks { get; set; }

    public int Joins { get; private set; }

    /// <summary>Offsets that are leased now.</summary>
    public int InFlight
    {
        get
        {
            lock (gate)
            {
                return places.Values.Sum(place => place.Leased.Count);
            }
        }
    }

    /// <summary>Acknowledged offsets of a partition, in order.</summary>
    public long[] Acked(int partition) =>
        [
            .. Settled
                .Where(part => part.Call == "Ack" && part.Partition == partition)
                .SelectMany(part => Enumerable.Range(0, part.Count).Select(i => part.First + i))
                .Order(),
        ];

    public async Task<GroupsPollResponse> PollAsync(
        GroupsPollRequest request,
        ScriptedMetadata metadata,
        CancellationToken cancellationToken
    )
    {
        Requests.Enqueue(request);
        if (request.AckLeases.Count > 0)
        {
            return new GroupsPollResponse { AckResults = { Settle("Ack", IgnoresAcks ? [] : request.AckLeases, null, null).Results } };
        }

        using CancellationTokenSource over = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        over.CancelAfter(request.WaitMs);
        while (true)
        {
            GroupsPollResponse answer = new() { AcceptsAcks = AcceptsAcks };
            Task news;
            List<Task> published = [];
            lock (gate)
            {
                news = changed.Task;
                int room = PollSize ?? request.MaxMessages;
                foreach (
                    (string topic, var stored) in metadata.Topics.Where(topic => request.HasMember || request.Topics.Contains(topic.Key))
                )
                {
                    for (int partition = 0; partition < stored.Partitions.Length && room > 0; partition++)
                    {
                        if (request.HasMember && !Readable.Contains(partition))
                        {
                            continue;
                        }

                        (byte[] batches, long end, Task more) = stored.Partitions[partition].Read(0, int.MaxValue);
                        published.Add(more);
                        PartitionLeases leases = Lease(stored.Topic.Id, partition, end, ref room);
                        if (leases.Leases.Count > 0)
                        {
                            answer.Partitions.Add(
                                new LeasedBatches
                                {
                                    Topic = topic,
                                    Batches = { ByteString.CopyFrom(batches) },
                                    Leases = leases,
                                }
                            );
                        }
                    }
                }
            }

            if (answer.Partitions.Count > 0 || over.IsCancellationRequested)
            {
                return answer;
            }

            await Task.WhenAny([news, .. published, Task.Delay(Timeout.Infinite, over.Token)]);
        }
    }

    public (IMessage? Answer, ErrorCode Code) Answer(string method, byte[] request)
    {
        switch (method)
        {
            case "Ack":
                GroupsAckRequest ack = Note(GroupsAckRequest.Parser, request);
                return (Settle(method, ack.Leases, null, null), ErrorCode.None);
            case "Nack":
                GroupsNackRequest nack = Note(GroupsNackRequest.Parser, request);
                return (
                    Settle(method, nack.Leases, nack.HasReason ? nack.Reason : null, nack.HasDelayMs ? nack.DelayMs : null),
                    ErrorCode.None
                );
            case "Reject":
                GroupsRejectRequest reject = Note(GroupsRejectRequest.Parser, request);
                return (Settle(method, reject.Leases, reject.HasReason ? reject.Reason : null, null), ErrorCode.None);
            case "SetVisibility":
                GroupsSetVisibilityRequest extend = Note(GroupsSetVisibilityRequest.Parser, request);
                return (Settle(extend.VisibilityMs == 0 ? "Return" : "Extend", extend.Leases, null, extend.VisibilityMs), ErrorCode.None);
            case "Describe":
                return (Description, ErrorCode.UnknownGroup);
            case "Join":
                GroupsJoinRequest join = Note(GroupsJoinRequest.Parser, request);
                Joins++;
                if (LostJoins-- > 0)
                {
                    return (null, ErrorCode.Timeout);
                }

                return (
                    new GroupsJoinResponse
                    {
                        Member = $"m{Joins}",
                        Epoch = Joins,
                        HeartbeatMs = 20,
                        Assignment = { OnJoin(join) },
                    },
                    ErrorCode.None
                );
            case "Heartbeat":
                return (OnHeartbeat(Note(GroupsHeartbeatRequest.Parser, request)), ErrorCode.UnknownMember);
            case "Commit":
                ErrorCode refused = OnCommit(Note(GroupsCommitRequest.Parser, request));
                return (refused == ErrorCode.None ? new GroupsCommitResponse() : null, refused);
            case "Leave":
                Note(GroupsLeaveRequest.Parser, request);
                return (new GroupsLeaveResponse(), ErrorCode.None);
            default:
                throw new InvalidOperationException($"the scripted group has no {method}");
        }
    }

    private T Note<T>(MessageParser<T> parser, byte[] request)
        where T : IMessage<T>
    {
        T read = parser.ParseFrom(request);
        Requests.Enqueue(read);
        return read;
    }

    /// <summary>Under the gate.</summary>
    private PartitionLeases Lease(string topicId, int partition, long end, ref int room)
    {
        Place place = PlaceOf(topicId, partition);
        PartitionLeases leases = new() { TopicId = topicId, Partition = partition };
        long delivery = deliveries++;
        while (room > 0)
        {
            long offset = place.Returned.Count > 0 ? place.Returned.Min : place.Next;
            if (!place.Returned.Remove(offset))
            {
                if (offset == end)
                {
                    break;
                }

                place.Next++;
            }

            room--;
            int attempt = place.Failures.GetValueOrDefault(offset) + 1;
            place.Leased[offset] = delivery;
            if (leases.Leases.LastOrDefault() is { } last && last.FirstOffset + last.Count == offset && last.Attempt == attempt)
            {
                last.Count++;
            }
            else
            {
                leases.Leases.Add(
                    new Lease
                    {
                        FirstOffset = offset,
                        Count = 1,
                        Delivery = delivery,
                        Attempt = attempt,
                    }
                );
            }
        }

        return leases;
    }

    private GroupsAckResponse Settle(string call, IEnumerable<PartitionLeases> partitions, string? reason, long? millis)
    {
        GroupsAckResponse answer = new();
        lock (gate)
        {
            foreach (PartitionLeases one in partitions)
            {
                Place place = PlaceOf(one.TopicId, one.Partition);
                foreach (Lease lease in one.Leases)
                {
                    bool isKnown = Enumerable
                        .Range(0, lease.Count)
                        .All(i => place.Leased.GetValueOrDefault(lease.FirstOffset + i) == lease.Delivery);
                    ErrorCode refused =
                        OnSettle(call, lease) is var scripted && scripted != ErrorCode.None ? scripted
                        : isKnown ? ErrorCode.None
                        : ErrorCode.UnknownReceipt;
                    answer.Results.Add(
                        new SettleResult
                        {
                            Error = (Contracts.V1.ErrorCode)(int)refused,
                            Detail = refused == ErrorCode.None ? "" : "scripted",
                        }
                    );
                    if (refused != ErrorCode.None)
                    {
                        continue;
                    }

                    Settled.Enqueue((call, one.Partition, lease.FirstOffset, lease.Count, reason, millis));
                    for (long offset = lease.FirstOffset; call != "Extend" && offset < lease.FirstOffset + lease.Count; offset++)
                    {
                        place.Leased.Remove(offset);
                        if (call is "Nack" or "Return")
                        {
                            place.Returned.Add(offset);
                            place.Failures[offset] = place.Failures.GetValueOrDefault(offset) + (call == "Nack" ? 1 : 0);
                        }
                    }
                }
            }

            TaskCompletionSource before = changed;
            changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
            before.SetResult();
        }

        return answer;
    }

    private Place PlaceOf(string topicId, int partition) =>
        places.TryGetValue((topicId, partition), out Place? place) ? place : places[(topicId, partition)] = new Place();

    private sealed class Place
    {
        public long Next { get; set; }

        public SortedSet<long> Returned { get; } = [];

        public Dictionary<long, long> Leased { get; } = [];

        public Dictionary<long, int> Failures { get; } = [];
    }
}
