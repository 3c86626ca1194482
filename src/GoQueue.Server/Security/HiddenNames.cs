using Google.Protobuf;
using Google.Protobuf.Collections;
using GoQueue.Metadata.Access;
using GoQueue.Server.Security.Tenants;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Security;

/// <summary>
/// Removes resources the caller may not see from a REST or gRPC response, and strips the tenant prefix from the remaining names.
/// </summary>
internal static class HiddenNames
{
    public static IMessage Remove(AccessGate gate, HttpContext http, IMessage answer)
    {
        if (!gate.IsOn)
        {
            return answer;
        }

        switch (answer)
        {
            case V1.ListTopicsResponse topics:
                Keep(topics.Topics, topic => Topic(topic.Name));
                break;
            case V1.ListDeletedTopicsResponse deleted:
                Keep(deleted.Topics, topic => Topic(topic.Name));
                break;
            case V1.GroupsListResponse groups:
                Keep(groups.Groups, group => gate.Shows(http, ResourceKind.Group, group.Group));
                break;
            case V1.GroupsDescribeResponse group:
                Keep(group.Partitions, partition => Topic(partition.Topic));
                foreach (V1.GroupMember member in group.Members)
                {
                    Keep(member.Topics, Topic);
                    Keep(member.Assignment, partition => Topic(partition.Topic));
                }

                break;
            case V1.GroupsPriorityStatsResponse statistics:
                Keep(statistics.Partitions, partition => Topic(partition.Topic) && (!partition.HasGroup || gate.Shows(http, ResourceKind.Group, partition.Group)));
                break;
            case V1.TransactionsListResponse transactions:
                Keep(transactions.Transactions, transaction => gate.Shows(http, ResourceKind.Transaction, transaction.TransactionalId));
                foreach (V1.TransactionDescription one in transactions.Transactions)
                {
                    Keep(one.Partitions, partition => Topic(partition.Topic));
                }

                break;
            case V1.TransactionsDescribeResponse { Transaction: { } described }:
                Keep(described.Partitions, partition => Topic(partition.Topic));
                break;
            case V1.RedrivesListResponse redrives:
                Keep(redrives.Redrives, redrive => Topic(redrive.Topic));
                break;
            case V1.TransactionDescription transaction:
                Keep(transaction.Partitions, partition => Topic(partition.Topic));
                break;
            default:
                break;
        }

        V1.Plan? plan = answer as V1.Plan ?? (answer as V1.IPlannedResponse)?.Plan;
        if (plan is not null)
        {
            ForeignNames.For(http)?.Hide(plan);
        }
        else
        {
            ForeignNames.ForClusterCall(http)?.Hide(answer);
        }

        foreach (V1.PlannedChange change in plan?.Changes ?? [])
        {
            change.What = http.Caller().Names.LeaveText(change.What);
        }

        http.Caller().Names.LeaveAll(answer);
        return answer;

        bool Topic(string name) => gate.Shows(http, ResourceKind.Topic, name);
    }

    private static void Keep<T>(RepeatedField<T> all, Func<T, bool> isShown)
    {
        for (int i = all.Count - 1; i >= 0; i--)
        {
            if (!isShown(all[i]))
            {
                all.RemoveAt(i);
            }
        }
    }
}
