using GoQueue.Core;
using GoQueue.Core.Scheduling;
using GoQueue.Kafka.Protocol;
using GoQueue.Kafka.Serving;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Groups;

namespace GoQueue.Kafka.Groups;

internal sealed partial class LeaveGroupRequest
{
    /// <summary>The coordinator combines concurrent removals into one rebalance.</summary>
    private const int MaxConcurrentRemovals = 64;

    public async ValueTask HandleAsync(ResponseWriter to, IKafkaBroker broker, ClientNames names, CancellationToken cancellationToken)
    {
        KafkaError error = names.Group(Group, AccessActions.Consume, out string group);
        Member[] members = to.Version <= 2 ? [new Member { Id = MemberId }] : Members;
        if (error == KafkaError.None)
        {
            error = (await names.Latest.CatchUpAsync(cancellationToken)).Code.ToGroupError(); // members are resolved locally
        }

        KafkaError[] outcomes = new KafkaError[members.Length];
        List<(string Id, int Index)> removals = [];
        for (int i = 0; i < members.Length; i++)
        {
            Result<MemberImage> found = Find(members[i], broker.Image.FindGroup(group));
            string? id = found.IsOk ? found.Value.Id.ToString() : null;
            outcomes[i] = error == KafkaError.None ? found.Error.Code.ToMemberError() : error;
            if (outcomes[i] == KafkaError.None)
            {
                outcomes[i] = await names.AuthorizeMemberAsync(group, id, MemberUse.Remove, cancellationToken);
            }

            if (outcomes[i] == KafkaError.None)
            {
                removals.Add((id!, i));
            }
        }

        foreach (
            IGrouping<string, int>[] some in removals
                .GroupBy(static one => one.Id, static one => one.Index, StringComparer.Ordinal)
                .Chunk(MaxConcurrentRemovals)
        )
        {
            await TaskWaiting.AllAsync(some.Select(RemoveAsync));
        }

        LeaveGroupResponse.Member[] results = [.. members.Select(Show)];
        new LeaveGroupResponse { Error = to.Version <= 2 ? results[0].Error : error, Members = results }.Write(to);

        async Task RemoveAsync(IGrouping<string, int> entries)
        {
            Error removed = await broker.Groups.RemoveMemberAsync(group, entries.Key, cancellationToken);
            foreach (int i in entries)
            {
                outcomes[i] = removed.Code.ToMemberError();
            }
        }

        LeaveGroupResponse.Member Show(Member member, int i) =>
            new()
            {
                Id = member.Id,
                InstanceId = member.InstanceId,
                Error = outcomes[i].OrFencedInstance(broker.Image, group, member.Id, member.InstanceId),
            };
    }

    private static Result<MemberImage> Find(Member member, Result<GroupImage> group) =>
        !group.IsOk ? group.Error
        : member is { Id.Length: 0, InstanceId: { } instance } && group.Value.TryGetInstance(instance, out MemberImage? known) ? known
        : group.Value.FindMember(member.Id);
}
