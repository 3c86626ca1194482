using System.Buffers.Text;
using System.Collections.Concurrent;
using System.Text;
using GoQueue.Broker.Controller;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Core.Scheduling;
using GoQueue.Metadata;
using GoQueue.Metadata.Schemas;
using GoQueue.Metadata.Tenants;
using GoQueue.Metadata.Topics;
using GoQueue.Schemas;

namespace GoQueue.Broker.Schemas;

/// <summary>
/// Compares the messages of topics that validate with their schemas, on the caller's thread, before the partition takes them. Each message names its schema by the header <c>schema-id</c> or by the first five
/// bytes of its value. Messages without a value name no schema and need none.
/// </summary>
internal sealed class SchemaGate(BrokerEnvironment environment, IMetadataLog metadata, SchemaDocuments documents)
{
    private const int MaxReasonLength = 500;
    private const int MaxLookUps = 1000;

    /// <summary>Ids that this node did not know, and whether it knows by now that nobody does.</summary>
    private readonly ConcurrentDictionary<int, Task<Error?>> lookUps = [];

    public static bool Concerns(TopicSettings topic) => topic.SchemaValidation != SchemaValidation.Off;

    /// <summary>
    /// The batch, marked where it has to be, or why it is refused. Takes over one reference, and gives one back with the batch. Whatever is no sound batch passes: the partition says what is wrong with it.
    /// </summary>
    /// <remarks>
    /// Completes at once, so that publishes keep their order. Only a batch without a producer, whose order nobody counts on, waits for news of a schema that is not known here; a producer is told to repeat it.
    /// </remarks>
    public async ValueTask<Result<SharedBuffer>> PassAsync(TopicId topicId, TopicSettings topic, SharedBuffer batch)
    {
        string tenant = TenantOf(topicId);
        Result<SharedBuffer?> passed = Check(tenant, topic, batch.Span);
        if (!passed.IsOk && passed.Error.Code == ErrorCode.MetadataUnavailable && new RecordBatchHeader(batch.Span).ProducerId.IsNone)
        {
            await TaskWaiting.AllAsync(lookUps.Values);
            passed = Check(tenant, topic, batch.Span);
        }

        if (!passed.TryGet(out SharedBuffer? marked, out Error refused))
        {
            batch.Release();
            return refused;
        }

        if (marked is null)
        {
            return batch;
        }

        batch.Release();
        return marked;
    }

    /// <summary>Null: the batch passes as it is.</summary>
    private Result<SharedBuffer?> Check(string tenant, TopicSettings topic, ReadOnlySpan<byte> batch)
    {
        using RecordBatchReader reader = RecordBatchReader.Open(batch, RecordReadLimits.Default, out Error? unsound);
        if (unsound is not null)
        {
            return default(SharedBuffer);
        }

        OpenedSchema opened = default;
        Dictionary<int, byte[]>? notes = null;
        int index = 0;
        foreach (Record record in reader)
        {
            Error why = record.ValueIsNull ? default : WhyNot(record, tenant, ref opened);
            if (why.Code == ErrorCode.MetadataUnavailable)
            {
                return why;
            }

            if (why.Code != ErrorCode.None && topic.SchemaValidation == SchemaValidation.Enforce)
            {
                environment.Metrics.Schemas.Mismatched(1, isRefused: true);
                return new Error(why.Code, reader.Header.RecordCount == 1 ? why.Detail : $"message {index + 1} of {reader.Header.RecordCount} is invalid, so the whole batch was rejected: {why.Detail}");
            }

            if (why.Code != ErrorCode.None)
            {
                (notes ??= []).Add(index, Encoding.UTF8.GetBytes(why.Detail));
            }

            index++;
        }

        environment.Metrics.Schemas.Checked(index);
        if (notes is null)
        {
            return default(SharedBuffer);
        }

        environment.Metrics.Schemas.Mismatched(notes.Count, isRefused: false);
        return RecordBatchNotes.Add(batch, notes, "goqueue-schema-mismatch"u8, topic.MaxMessageBytes);
    }

    private Error WhyNot(in Record record, string tenant, ref OpenedSchema opened)
    {
        ReadOnlySpan<byte> value = record.Value;
        bool isNamed = record.Headers.TryGetLast("schema-id"u8, out RecordHeaderView header);
        int id;
        if (isNamed)
        {
            if (!Utf8Parser.TryParse(header.Value, out id, out int read) || read != header.Value.Length)
            {
                return Mismatch("the header schema-id is not a number");
            }
        }
        else if (SchemaFrame.TryRead(value, out id))
        {
            value = value[SchemaFrame.PrefixLength..];
        }
        else
        {
            return Mismatch("the message names no schema: it has neither the header schema-id nor a schema id in its first five bytes");
        }

        SchemaDocument? document = id == opened.Id ? opened.Document : null;
        if (document is null)
        {
            if (!Open(id, tenant).TryGet(out document, out Error unknown))
            {
                return unknown;
            }

            opened = new OpenedSchema(id, document);
        }

        return document.WhyNot(value, isFramed: !isNamed) is { } check ? Mismatch($"{check.Path}: {check.Reason} (schema {id})") : default;
    }

    private string TenantOf(TopicId id)
    {
        MetadataImage image = metadata.Image;
        return image.Tenants.Count > 0 && image.TryGetTopic(id, out TopicImage? topic)
            ? image.Tenants.OwnerOf(topic.Name)
            : TenantName.Default;
    }

    /// <summary>The schema of another tenant counts as unknown, because a validation error would reveal its fields.</summary>
    private Result<SchemaDocument> Open(int id, string tenant)
    {
        MetadataImage image = metadata.Image;
        SchemaRegistry registry = image.Schemas;
        return registry.TryGetSchema(id, out SchemaImage? schema) && registry.IsOwnedBy(id, tenant, image.Tenants)
            ? documents.Open(registry, schema).TryGet(out SchemaDocument? document, out Error broken)
                ? document
                : Mismatch($"schema {id} cannot be used: {broken.Detail}")
            : IsNews(registry, id) ? new Error(ErrorCode.MetadataUnavailable, $"this node cannot yet determine whether schema {id} exists; retry")
            : Mismatch($"no schema has the id {id}");
    }

    /// <summary>Ids are given out one after the other, so one that is not known and too high may be newer than what this node has heard. It asks, once.</summary>
    private bool IsNews(SchemaRegistry registry, int id)
    {
        if (id < registry.NextId && !registry.IsIdCounterExhausted)
        {
            return false;
        }

        if (lookUps.Count > MaxLookUps)
        {
            lookUps.Clear();
        }

        Task<Error?> asked = lookUps.GetOrAdd(id, _ => LookUpAsync());
        if (asked is { IsCompletedSuccessfully: true, Result: null })
        {
            return false;
        }

        if (asked.IsCompleted)
        {
            lookUps.TryRemove(id, out _); // nobody could say: whoever comes next asks again
        }

        return true;
    }

    private async Task<Error?> LookUpAsync()
    {
        try
        {
            return await environment.CatchUpAsync(CancellationToken.None);
        }
        catch (Exception end) when (end is OperationCanceledException or ObjectDisposedException)
        {
            return new Error(ErrorCode.ShuttingDown, "the node is stopping");
        }
    }

    private static Error Mismatch(string reason) => new(ErrorCode.SchemaMismatch, reason.Length <= MaxReasonLength ? reason : reason[..MaxReasonLength] + "...");

    /// <summary>That of the message before, which mostly is that of the next one.</summary>
    private readonly record struct OpenedSchema(int Id, SchemaDocument? Document);
}
