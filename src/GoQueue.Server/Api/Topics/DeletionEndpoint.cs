using System.Globalization;
using GoQueue.Core;
using GoQueue.Metadata.Topics;
using GoQueue.Server.Protocols.Rest;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Api.Topics;

/// <summary><c>DELETE /v1/topics/{topic}/partitions/{partition}/messages?before=</c>: everything before an offset, or everything.</summary>
internal sealed class DeletionEndpoint(RestContext rest, MessageRemoval removal)
{
    private const string Before = "before";
    private const string All = "latest";

    private static readonly string[] Known = [Before, .. PlannedCall.Parameters];

    public async Task HandleAsync(HttpContext context)
    {
        if (!rest.PartitionOf(context).TryGet(out (TopicImage Topic, TopicPartition Partition) target, out Error error))
        {
            await Problem.WriteAsync(context, error);
            return;
        }

        QueryReader query = new(context.Request.Query, Known);
        string? text = query.Text(Before);
        bool isOffset = long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long offset);
        if (!isOffset && text != All)
        {
            query.Refuse(Before,
                $"the offset of the first message to keep, or {All} to delete all messages"); // also when it is absent: nobody deletes everything by leaving something out
        }

        if (query.Error is { } refusal)
        {
            await Problem.WriteAsync(context, refusal);
            return;
        }

        await PlannedCall.AnswerAsync(
            context, new V1.DeleteMessagesRequest(), (choice, gone) => removal.DeleteAsync(choice, target.Topic, target.Partition, isOffset ? new Offset(offset) : Offset.None, gone), static answer => answer);
    }
}
