using System.Buffers.Text;
using System.Text;
using GoQueue.Metadata;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Groups;
using GoQueue.Sqs.Serving;
using GoQueue.Sqs.Wire;

namespace GoQueue.Sqs.Queues;

/// <summary>GetQueueUrl, ListQueues and ListDeadLetterSourceQueues. Lists omit the queues that the caller may not describe.</summary>
internal static class ListApi
{
    private const int MaxResults = 1000;

    public static async Task GetUrlAsync(SqsCall call)
    {
        string name = call.Parameters.RequiredText("QueueName");
        call.Authorize(QueueNames.IsValid(name) ? name : throw SqsException.NoQueue(), AccessActions.Describe);

        // Workers must be able to start while the metadata quorum is unavailable.
        if (
            (await call.Broker.Offsets.CatchUpAsync(call.Caller.Gone) ?? call.Image.Role.Unrestored) is { } unavailable
            && call.Find(name) is null
        )
        {
            throw SqsException.From(unavailable);
        }

        call.Response.Write("QueueUrl", call.UrlOf((call.Find(name) ?? throw SqsException.NoQueue()).Name));
    }

    public static async Task ListAsync(SqsCall call)
    {
        string prefix = call.Parameters.Text("QueueNamePrefix") ?? string.Empty;
        await call.CatchUpAsync();
        call.Response.WriteList(
            "QueueUrls",
            "QueueUrl",
            Page(call, VisibleQueues(call).Where(name => name.StartsWith(prefix, StringComparison.Ordinal)))
        );
    }

    public static async Task ListSourcesAsync(SqsCall call)
    {
        SqsQueue target = await call.OpenLatestAsync(AccessActions.Describe);
        List<string> urls = Page(call, VisibleQueues(call).Where(name => call.Find(name)?.Settings.DeadLetterTopic == target.Topic.Name));
        call.Response.BeginList("queueUrls", "QueueUrl");
        urls.ForEach(call.Response.WriteItem);
        call.Response.EndList();
    }

    private static IEnumerable<string> VisibleQueues(SqsCall call)
    {
        MetadataImage image = call.Image;
        string prefix = call.Caller.ToInternal("*")[..^1];
        return from topic in image.Topics
            where topic.Name.StartsWith(prefix, StringComparison.Ordinal) && QueueSettings.FindGroup(image, topic.Name) is not null
            let name = topic.Name[prefix.Length..]
            where QueueNames.IsValid(name) && call.Caller.IsAllowed(AccessActions.Describe, ResourceKind.Topic, topic.Name)
            select name;
    }

    /// <summary>Returns the URLs of one page, and writes the token of the next one. As at AWS, that requires MaxResults.</summary>
    private static List<string> Page(SqsCall call, IEnumerable<string> names)
    {
        int? limit = call.Parameters.Integer("MaxResults", 1, MaxResults, $"MaxResults must be an integer between 1 and {MaxResults}.");
        string token = call.Parameters.Text("NextToken") ?? string.Empty;
        string after = Base64Url.IsValid(token) ? Encoding.UTF8.GetString(Base64Url.DecodeFromChars(token)) : string.Empty;
        if (token.Length > 0 && !QueueNames.IsValid(after))
        {
            throw SqsException.Invalid("Invalid NextToken value.");
        }

        List<string> rest = [.. names.Where(name => string.CompareOrdinal(name, after) > 0).Order(StringComparer.Ordinal)];
        if (limit is { } count && rest.Count > count)
        {
            call.Response.Write("NextToken", Base64Url.EncodeToString(Encoding.UTF8.GetBytes(rest[count - 1])));
        }

        return [.. rest.Take(limit ?? MaxResults).Select(call.UrlOf)];
    }
}
