using System.Text;
using GoQueue.Broker.Controller;
using GoQueue.Core;
using GoQueue.Metadata.Commands;
using GoQueue.Metadata.Groups;

namespace GoQueue.Broker.Groups;

/// <content>Groups with client-side assignment.</content>
public sealed partial class GroupMembership
{
    /// <summary>As <see cref="IGroupRequests.StepAsync"/>.</summary>
    public async ValueTask<Result<AssignmentRoundResponse>> StepAsync(
        string group,
        string member,
        RoundStep step,
        CancellationToken cancellationToken
    )
    {
        if (Validate(step) is { } wrong)
        {
            return wrong;
        }

        if (
            !(await FindMemberAsync(group, new MemberIdentity(member, 0), cancellationToken)).TryGet(out GroupMember known, out Error error)
            || !(
                await SendAsync(
                    known,
                    new GroupCall.Round(known.Group.Id, metadata.Image.Version, known.Member.Id.Number, step),
                    cancellationToken
                )
            ).TryGet(out GroupCallResponse response, out error)
        )
        {
            return error;
        }

        // so that the member's commits on this node see its assignment
        await metadata.ReachAsync(response.MetadataVersion, options.CoordinatorWait, environment.Time, cancellationToken);
        return response.Round is { } assignmentRoundResponse
            ? assignmentRoundResponse
            : new Error(ErrorCode.Internal, $"the coordinator of group {group} returned an unexpected response to a rebalance request");
    }

    private async ValueTask<Result<Membership>> UpdateAsync(
        GroupImage group,
        MemberId id,
        MemberImage member,
        CancellationToken cancellationToken
    )
    {
        Error error = (await metadata.DecideAsync(new UpdateMembersCommand(id.Group, [member with { Id = id }]), cancellationToken)).Error;
        return error.Code != ErrorCode.None
            ? error
            : new Membership(id.ToString(), group.Epoch, IntervalOf(member.SessionTimeout), group.PartitionsOf(id.Number).Assigned);
    }

    private static Error? Validate(RoundStep step)
    {
        (string family, IReadOnlyList<RoundPart> parts) = step switch
        {
            RoundStep.Offer offer => (offer.Family, offer.Protocols),
            RoundStep.Sync sync => (string.Empty, sync.Shares),
            _ => (string.Empty, []),
        };
        return !parts
                .Select(static part => part.Name)
                .Append(family)
                .All(static name => name.Length <= RoundStep.MaxNameLength && Ascii.IsValid(name))
                ? new Error(
                    ErrorCode.GroupTypeMismatch,
                    $"protocol and member names are limited to {RoundStep.MaxNameLength} ASCII characters"
                )
            : parts.Count > RoundStep.MaxParts
            || parts.Sum(static part => (long)part.Partitions.Count) > RoundStep.MaxParts
            || parts.Sum(static part => (long)part.Bytes) > RoundStep.MaxBytes
                ? new Error(
                    ErrorCode.MessageTooLarge,
                    $"protocol metadata and assignments are limited to {RoundStep.MaxBytes} bytes and {RoundStep.MaxParts} members and "
                        + "partitions"
                )
            : null;
    }
}
