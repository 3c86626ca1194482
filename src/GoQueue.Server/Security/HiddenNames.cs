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
    public static IMessage Remove(Authorizer authorizer, HttpContext http, IMessage response)
    {
        if (!authorizer.IsOn)
        {
            return response;
        }

        switch (response)
        {
            case V1.ListTopicsResponse topics:
                Keep(topics.Topics, topic => Topic(topic.Name));
                break;
            case V1.ListDeletedTopicsResponse deleted:
                Keep(deleted.Topics, topic => Topic(topic.Name));
                break;
            case V1.GroupsListResponse groups:
                Keep(groups.Groups, group => authorizer.IsVisible(http, ResourceKind.Group, group.Group));
                break;
            case V1.GroupsAlterResponse altered:
                HideTopics(altered.Definition.Settings, Topic);
                break;
            case V1.GroupDefinition definition:
                HideTopics(definition.Settings, Topic);
                break;
            case V1.GroupsDescribeResponse group:
                HideTopics(group.Settings, Topic);
                Keep(group.Partitions, partition => Topic(partition.Topic));
                foreach (V1.GroupMember member in group.Members)
                {
                    Keep(member.Topics, Topic);
                    Keep(member.Assignment, partition => Topic(partition.Topic));
                }

                break;
            case V1.GroupsPriorityStatsResponse statistics:
                Keep(statistics.Partitions, partition =>
                    Topic(partition.Topic) && (!partition.HasGroup || authorizer.IsVisible(http, ResourceKind.Group, partition.Group))
                );
                break;
            case V1.TransactionsListResponse transactions:
                Keep(transactions.Transactions, transaction =>
                    authorizer.IsVisible(http, ResourceKind.Transaction, transaction.TransactionalId)
                );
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

        V1.Plan? plan = response as V1.Plan ?? (response as V1.IPlannedResponse)?.Plan;
        if (plan is not null)
        {
            ForeignNames.For(http)?.Hide(plan);
        }
        else
        {
            ForeignNames.ForClusterCall(http)?.Hide(response);
        }

        foreach (V1.PlannedChange change in plan?.Changes ?? [])
        {
            change.What = http.Caller().Names.ToExternalText(change.What);
        }

        http.Caller().Names.UnqualifyAll(response);
        return response;

        bool Topic(string name) => authorizer.IsVisible(http, ResourceKind.Topic, name);
    }

    private static void HideTopics(V1.GroupSettings? settings, Func<string, bool> isShown)
    {
        Keep(settings?.Topics ?? [], isShown);
        if (settings is { HasDeadLetterTopic: true } && !isShown(settings.DeadLetterTopic))
        {
            settings.ClearDeadLetterTopic();
        }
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
