using System.Buffers.Text;
using System.Collections.Concurrent;
using System.Text;
using GoQueue.Broker.Controller;
using GoQueue.Core;
using GoQueue.Core.Records;
using GoQueue.Core.Scheduling;
using GoQueue.Core.Text;
using GoQueue.Metadata;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Schemas;
using GoQueue.Metadata.Topics;
using GoQueue.Schemas;

namespace GoQueue.Broker.Schemas;

/// <summary>
/// Validates messages against their schemas on the caller's thread, before they reach the partition, for topics with validation enabled.
/// The schema id comes from the <c>schema-id</c> header or the first five bytes of the value. Messages without a value need no schema.
/// </summary>
internal sealed class SchemaGate(BrokerEnvironment environment, IMetadataLog metadata, SchemaDocuments documents)
{
    private const int MaxReasonLength = 500;
    private const int MaxLookUps = 1000;

    /// <summary>Metadata catch-ups for schema ids that this node did not find in the registry, or in a required subject.</summary>
    private readonly ConcurrentDictionary<(int Id, string? Subject), Task<Error?>> lookUps = [];
    private readonly SubjectMembership subjects = new();

    public static bool Concerns(TopicSettings topic) => topic.SchemaValidation != SchemaValidation.Off;

    /// <summary>
    /// Validates a batch and returns it, with mismatches marked if configured, or an error. Takes ownership of one reference and returns
    /// one with the batch. Malformed batches pass through for the partition to reject.
    /// </summary>
    /// <remarks>
    /// Normally completes synchronously, to preserve publish order. Only a batch without a producer id, which has no ordering guarantee,
    /// waits for the lookup of an unknown schema. An idempotent producer gets a retriable error instead.
    /// </remarks>
    public async ValueTask<Result<SharedBuffer>> ValidateAsync(TopicId topicId, TopicSettings topic, SharedBuffer batch)
    {
        Result<SharedBuffer?> passed = Check(topicId, topic, batch.Span);
        if (!passed.IsOk && passed.Error.Code == ErrorCode.MetadataUnavailable && new RecordBatchHeader(batch.Span).ProducerId.IsNone)
        {
            await TaskWaiting.AllAsync(lookUps.Values);
            passed = Check(topicId, topic, batch.Span);
        }

        if (!passed.TryGet(out SharedBuffer? marked, out Error error))
        {
            batch.Release();
            return error;
        }

        if (marked is null)
        {
            return batch;
        }

        batch.Release();
        return marked;
    }

    /// <summary>Returns a marked copy of the batch, null if it passes unchanged, or an error.</summary>
    private Result<SharedBuffer?> Check(TopicId topicId, TopicSettings topic, ReadOnlySpan<byte> batch)
    {
        using RecordBatchReader reader = RecordBatchReader.Open(batch, RecordReadLimits.Default, out Error? unsound);
        if (unsound is not null)
        {
            return default(SharedBuffer);
        }

        MetadataImage image = metadata.Image;
        if (!image.TryGetTopic(topicId, out TopicImage? named))
        {
            return new Error(ErrorCode.UnknownTopic, $"topic {topicId} was deleted");
        }

        Target target = new(named.Name, image.Tenants.OwnerOf(named.Name), topic.SchemaSubject);
        OpenedSchema opened = default;
        Dictionary<int, byte[]>? notes = null;
        int index = 0;
        foreach (Record record in reader)
        {
            Error reason = record.ValueIsNull ? default : CheckRecord(record, target, ref opened);
            if (reason.Code == ErrorCode.MetadataUnavailable)
            {
                return reason;
            }

            if (reason.Code != ErrorCode.None && topic.SchemaValidation == SchemaValidation.Enforce)
            {
                environment.Metrics.Schemas.Mismatched(1, isRefused: true);
                return new Error(
                    reason.Code,
                    reader.Header.RecordCount == 1
                        ? reason.Detail
                        : $"message {index + 1} of {reader.Header.RecordCount} is invalid, so the whole batch was rejected: {reason.Detail}"
                );
            }

            if (reason.Code != ErrorCode.None)
            {
                (notes ??= []).Add(index, Encoding.UTF8.GetBytes(reason.Detail));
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

    private Error CheckRecord(in Record record, in Target target, ref OpenedSchema opened)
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
            if (!Open(id, target.Tenant).TryGet(out document, out Error unknown))
            {
                return unknown;
            }

            opened = new OpenedSchema(id, document);
        }

        if (target.Subject.Strategy != SubjectStrategy.Any)
        {
            string? recordName = target.Subject.UsesRecordName ? document.RecordName(value, isFramed: !isNamed) : null;
            if (!opened.IsInSubject || recordName != opened.RecordName)
            {
                if (CheckSubject(new SubjectMembership.Query(target.Topic, target.Subject, id, recordName)) is { } error)
                {
                    return Conceal(error, target, ref opened);
                }

                opened = opened with { IsInSubject = true, RecordName = recordName };
            }
        }

        return document.Validate(value, isFramed: !isNamed) is { } check
            ? Conceal(Mismatch($"{check.Path}: {check.Reason} (schema {id})"), target, ref opened)
            : default;
    }

    private Error Conceal(Error error, in Target target, ref OpenedSchema opened)
    {
        if (error.Code != ErrorCode.SchemaMismatch)
        {
            return error;
        }

        opened = opened with
        {
            IsConfidential = opened.IsConfidential ?? SchemaAccess.IsConfidential(metadata.Image, opened.Id, target.Topic),
        };
        return opened.IsConfidential == true
            ? Mismatch(
                $"the message is not valid for this topic with schema {opened.Id}; the details are omitted, because a deny ACL of some user covers that schema"
            )
            : error;
    }

    private Error? CheckSubject(in SubjectMembership.Query query)
    {
        if (subjects.Contains(metadata.Image, query))
        {
            return null;
        }

        int id = query.SchemaId;
        if (query.Subject is not { } subject)
        {
            return Mismatch(
                $"schema {id} has no record name, which the topic setting schemaSubject={query.Setting} requires; use a named Avro type, "
                    + "or a JSON schema with a title"
            );
        }

        // A schema keeps its id when it is added to another subject, so a known id does not prove that this node is up to date.
        if (!HasCaughtUp((id, subject)))
        {
            return new Error(ErrorCode.MetadataUnavailable, $"this node is checking whether schema {id} is in the required subject; retry");
        }

        return subjects.Contains(metadata.Image, query)
            ? null
            : Mismatch($"schema {id} is not registered under the subject '{subject}', which the topic setting schemaSubject requires");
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
            : MayBeNewerThanImage(registry, id)
                ? new Error(ErrorCode.MetadataUnavailable, $"this node cannot yet determine whether schema {id} exists; retry")
                : Mismatch($"no schema has the id {id}");
    }

    /// <summary>
    /// Returns whether an unknown id may be newer than the local metadata. Ids are sequential, so that applies only to high ids. Starts one
    /// quorum read per id.
    /// </summary>
    private bool MayBeNewerThanImage(SchemaRegistry registry, int id) =>
        (id >= registry.NextId || registry.IsIdCounterExhausted) && !HasCaughtUp((id, null));

    /// <summary>Starts one metadata catch-up for the key, and returns whether it has succeeded.</summary>
    private bool HasCaughtUp((int Id, string? Subject) key)
    {
        if (lookUps.Count > MaxLookUps)
        {
            lookUps.Clear();
        }

        Task<Error?> asked = lookUps.GetOrAdd(key, _ => LookUpAsync());
        if (asked is { IsCompletedSuccessfully: true, Result: null })
        {
            return true;
        }

        if (asked.IsCompleted)
        {
            lookUps.TryRemove(key, out _); // the read failed; the next publish retries it
        }

        return false;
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

    private static Error Mismatch(string reason) =>
        new(ErrorCode.SchemaMismatch, reason.Length <= MaxReasonLength ? reason : BoundedText.Cut(reason, MaxReasonLength) + "...");

    /// <summary>Caches the previous message's schema, which the next message usually shares.</summary>
    private readonly record struct OpenedSchema(
        int Id,
        SchemaDocument? Document,
        bool IsInSubject = false,
        string? RecordName = null,
        bool? IsConfidential = null
    );

    /// <summary>The topic to which a batch is published.</summary>
    private readonly record struct Target(string Topic, string Tenant, SchemaSubject Subject);
}
