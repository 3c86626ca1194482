using System.Text;
using GoQueue.Broker.Controller;
using GoQueue.Core;

namespace GoQueue.Broker.Groups;

/// <content>Groups with client-side assignment.</content>
public sealed partial class GroupMembership
{
    /// <summary>As <see cref="IGroupRequests.StepAsync"/>.</summary>
    public async ValueTask<Result<RoundNews>> StepAsync(string group, string member, RoundStep step, CancellationToken cancellationToken)
    {
        if (Refuse(step) is { } wrong)
        {
            return wrong;
        }

        if (!(await FindMemberAsync(group, new MemberIdentity(member, 0), cancellationToken)).TryGet(out GroupMember known, out Error error)
            || !(await calls.AskAsync(group, new GroupCall.Round(known.Group.Id, metadata.Image.Version, known.Member.Id.Number, step), cancellationToken)).TryGet(out GroupAnswer answer, out error))
        {
            return error;
        }

        // so that the member's commits on this node see its assignment
        await metadata.ReachAsync(answer.MetadataVersion, options.CoordinatorWait, environment.Time, cancellationToken);
        return answer.News is { } news ? news : new Error(ErrorCode.Internal,
            $"the coordinator of group {group} returned an unexpected response to a rebalance request");
    }

    private static Error? Refuse(RoundStep step)
    {
        (string family, IReadOnlyList<RoundPart> parts) = step switch
        {
            RoundStep.Offer offer => (offer.Family, offer.Protocols),
            RoundStep.Sync sync => (string.Empty, sync.Shares),
            _ => (string.Empty, []),
        };
        return !parts.Select(static part => part.Name).Append(family).All(static name => name.Length <= RoundStep.MaxNameLength && Ascii.IsValid(name))
                ? new Error(ErrorCode.GroupTypeMismatch,
                    $"protocol and member names are limited to {RoundStep.MaxNameLength} ASCII characters")
            : parts.Count > RoundStep.MaxParts || parts.Sum(static part => (long)part.Partitions.Count) > RoundStep.MaxParts || parts.Sum(static part => (long)part.Bytes) > RoundStep.MaxBytes
                ? new Error(ErrorCode.MessageTooLarge,
                    $"protocol metadata and assignments are limited to {RoundStep.MaxBytes} bytes and {RoundStep.MaxParts} members and "
                    + "partitions")
            : null;
    }
}
