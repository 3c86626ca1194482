using System.ComponentModel;
using System.Text.Json;
using System.Text.Json.Serialization;
using GoQueue.Core;
using GoQueue.Metadata.Topics;
using GoQueue.Server.Api.Reading;
using GoQueue.Server.Protocols.Rest;
using GoQueue.Server.Security.Tenants;

namespace GoQueue.Server.Api.Browsing;

/// <summary><c>GET /v1/topics/{topic}/messages</c>: interactive browsing and search.</summary>
internal sealed class BrowseEndpoint(RestContext rest, TopicBrowser browser)
{
    public async Task HandleAsync(HttpContext context)
    {
        if (
            !rest.TopicOf(context).TryGet(out TopicImage? topic, out Error error)
            || !BrowseQuery.Read(context.Request.Query).TryGet(out BrowseQuery? query, out error)
        )
        {
            await Problem.WriteAsync(context, error);
            return;
        }

        using JsonMessages messages = new(query.ValueLimit);
        if (!(await browser.BrowseAsync(topic, query, messages.Write, context.RequestAborted)).TryGet(out BrowseResult? found, out error))
        {
            await Problem.WriteAsync(context, error);
            return;
        }

        await rest.Quotas.ChargeReadAsync(context, found.Page.Sum(static message => (long)message.Content.Length));
        context.Response.Headers.CacheControl = "no-store";
        await JsonReply.SendAsync(context, StatusCodes.Status200OK, (Context: context, Found: found), Write);
    }

    private static void Write(Utf8JsonWriter json, in (HttpContext Context, BrowseResult Found) response)
    {
        json.WriteStartObject();
        json.WriteStartArray("messages"u8);
        foreach (FoundMessage message in response.Found.Page)
        {
            json.WriteRawValue(message.Content, skipInputValidation: true);
        }

        json.WriteEndArray();
        json.WriteNumber("searched"u8, response.Found.Searched);
        json.WriteNumber("left"u8, response.Found.Left);
        json.WriteString("cursor"u8, response.Found.Cursor);
        json.WriteStartArray("unread"u8);
        foreach ((PartitionIndex partition, Error reason) in response.Found.Unread)
        {
            json.WriteStartObject();
            json.WriteNumber("partition"u8, partition.Value);
            json.WriteString("detail"u8, response.Context.ToExternal(reason).Detail);
            json.WriteEndObject();
        }

        json.WriteEndArray();
        json.WriteEndObject();
    }
}

/// <summary>The response of GET /v1/topics/{topic}/messages.</summary>
internal sealed record BrowseAnswer
{
    [Description("The messages found within the time budget, in timestamp order.")]
    public required IReadOnlyList<BrowsedMessageAnswer> Messages { get; init; }

    [Description("Number of offsets that this request scanned.")]
    public required long Searched { get; init; }

    [Description("Number of offsets that remain to be scanned.")]
    public required long Left { get; init; }

    [Description("Send it with the same query to continue; null when the scan is complete.")]
    [JsonIgnore(Condition = JsonIgnoreCondition.Never)]
    public required string? Cursor { get; init; }

    [Description("Partitions that could not be read. Continuing with the cursor retries them.")]
    public required IReadOnlyList<UnreadPartitionAnswer> Unread { get; init; }
}

/// <summary>A message with a possibly truncated value.</summary>
internal sealed record BrowsedMessageAnswer : MessageAnswer
{
    [Description("Size of the complete value in bytes.")]
    public required int ValueSize { get; init; }

    [Description("True if the value is truncated.")]
    public required bool Truncated { get; init; }
}

/// <summary>A partition that could not be read.</summary>
internal sealed record UnreadPartitionAnswer
{
    public required int Partition { get; init; }

    public required string Detail { get; init; }
}
