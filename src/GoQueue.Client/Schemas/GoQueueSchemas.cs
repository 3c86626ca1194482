using Google.Protobuf;
using GoQueue.Client.Transport;
using GoQueue.Contracts.V1;
using GoQueue.Core;

namespace GoQueue.Client;

/// <summary>
/// The schema registry, which stores message schemas and checks their compatibility. Each method makes one call to any node within
/// <see cref="GoQueueClientOptions.RequestTimeout"/>. This class is thread-safe. Failures throw <see cref="GoQueueException"/>. Clients of
/// other schema registries can use the compatible API at <c>http://host:8080/schemas</c>.
/// </summary>
public sealed class GoQueueSchemas : IGoQueueSchemas
{
    private const string Service = "/goqueue.v1.Schemas/";

    private readonly ClusterCaller caller;

    internal GoQueueSchemas(ClusterCaller caller)
    {
        this.caller = caller;
    }

    /// <summary>
    /// Registers a schema as the next version of a subject. Registering the same schema again returns its existing version, so an
    /// application can make this call at startup. Error codes: InvalidSchema, IncompatibleSchema.
    /// </summary>
    /// <param name="subject">The subject, such as <c>orders-value</c>.</param>
    /// <param name="type">The schema language.</param>
    /// <param name="text">The schema.</param>
    /// <param name="references">The schemas that this schema references.</param>
    /// <param name="cancellationToken">Cancels the wait. The schema may still be registered.</param>
    public async Task<SchemaDescription> RegisterAsync(
        string subject,
        SchemaType type,
        string text,
        IReadOnlyList<SchemaReference>? references = null,
        CancellationToken cancellationToken = default
    )
    {
        SchemasRegisterRequest request = new()
        {
            Subject = subject,
            Language = (SchemaLanguage)type,
            Text = text,
            References = { Links(references) },
        };
        return SchemaDescription.Of(
            (await CallAsync("Register", request, SchemasRegisterResponse.Parser, cancellationToken).ConfigureAwait(false)).Schema
        );
    }

    /// <summary>
    /// Checks a schema's compatibility with a subject. Returns the problems, or an empty list if the schema is compatible.
    /// </summary>
    /// <param name="subject">The subject.</param>
    /// <param name="type">The schema language.</param>
    /// <param name="text">The schema.</param>
    /// <param name="references">The schemas that this schema references.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<IReadOnlyList<string>> CheckAsync(
        string subject,
        SchemaType type,
        string text,
        IReadOnlyList<SchemaReference>? references = null,
        CancellationToken cancellationToken = default
    )
    {
        SchemasCheckRequest request = new()
        {
            Subject = subject,
            Language = (SchemaLanguage)type,
            Text = text,
            References = { Links(references) },
        };
        return [.. (await CallAsync("Check", request, SchemasCheckResponse.Parser, cancellationToken).ConfigureAwait(false)).Problems];
    }

    /// <summary>Returns a schema by id. Error codes: UnknownSchema.</summary>
    /// <param name="id">The schema id, as carried by a message.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<SchemaDescription> GetAsync(int id, CancellationToken cancellationToken = default) =>
        SchemaDescription.Of(
            (
                await CallAsync("Get", new SchemasGetRequest { Id = id }, SchemasGetResponse.Parser, cancellationToken)
                    .ConfigureAwait(false)
            ).Schema
        );

    /// <summary>Returns a version of a subject. Error codes: UnknownSubject, UnknownSchemaVersion.</summary>
    /// <param name="subject">The subject.</param>
    /// <param name="version">The version, or null for the latest.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<SchemaDescription> GetAsync(string subject, int? version = null, CancellationToken cancellationToken = default) =>
        SchemaDescription.Of(
            (
                await CallAsync(
                        "Get",
                        new SchemasGetRequest { Subject = subject, Version = version ?? 0 },
                        SchemasGetResponse.Parser,
                        cancellationToken
                    )
                    .ConfigureAwait(false)
            ).Schema
        );

    /// <summary>Returns a schema by id, with all the schemas that it references directly or indirectly.</summary>
    /// <param name="id">The schema id, as carried by a message.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<(SchemaDescription Schema, IReadOnlyList<SchemaDescription> References)> GetWithReferencesAsync(
        int id,
        CancellationToken cancellationToken = default
    )
    {
        SchemasGetResponse response = await CallAsync(
                "Get",
                new SchemasGetRequest { Id = id, WithReferences = true },
                SchemasGetResponse.Parser,
                cancellationToken
            )
            .ConfigureAwait(false);
        return (SchemaDescription.Of(response.Schema), [.. response.References.Select(SchemaDescription.Of)]);
    }

    /// <summary>Lists subjects, ordered by name.</summary>
    /// <param name="prefix">Lists only subjects whose names start with this prefix.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<IReadOnlyList<SchemaSubjectDescription>> ListAsync(
        string prefix = "",
        CancellationToken cancellationToken = default
    ) =>
        [
            .. (
                await CallAsync("List", new SchemasListRequest { Prefix = prefix }, SchemasListResponse.Parser, cancellationToken)
                    .ConfigureAwait(false)
            ).Subjects.Select(static one => new SchemaSubjectDescription(
                one.Subject,
                [.. one.Versions],
                one.LatestId,
                (SchemaType)one.Language,
                (CompatibilityLevel)one.Compatibility
            )),
        ];

    /// <summary>
    /// Deletes versions and returns their numbers. After a soft delete, producers can no longer look the versions up, but consumers can
    /// still fetch their schemas by id. Error codes: SchemaReferenced, SchemaDeleted, SchemaNotDeleted.
    /// </summary>
    /// <param name="subject">The subject.</param>
    /// <param name="version">The version, or null for all versions.</param>
    /// <param name="isPermanent">
    /// True to permanently delete versions that are already soft-deleted. Their messages can then no longer be decoded.
    /// </param>
    /// <param name="cancellationToken">Cancels the wait. The versions may still be deleted.</param>
    public async Task<IReadOnlyList<int>> DeleteAsync(
        string subject,
        int? version = null,
        bool isPermanent = false,
        CancellationToken cancellationToken = default
    )
    {
        SchemasDeleteRequest request = new()
        {
            Subject = subject,
            Version = version ?? 0,
            Permanently = isPermanent,
        };
        return
        [
            .. (
                await caller
                    .CallAsync(Service + "Delete", request, SchemasDeleteResponse.Parser, isRepeatable: false, cancellationToken)
                    .ConfigureAwait(false)
            ).Versions,
        ];
    }

    /// <summary>
    /// Deletes versions of a subject. A dry run returns a plan and changes nothing. A request with a plan id applies exactly that plan.
    /// Also fails with PreconditionFailed if the plan is out of date.
    /// </summary>
    /// <param name="request">The versions to delete, with an optional dry-run flag or plan id.</param>
    /// <param name="cancellationToken">Cancels the wait. The versions may still be deleted.</param>
    public Task<SchemasDeleteResponse> DeleteAsync(SchemasDeleteRequest request, CancellationToken cancellationToken = default) =>
        caller.CallAsync(Service + "Delete", request, SchemasDeleteResponse.Parser, isRepeatable: false, cancellationToken);

    /// <summary>Sets the compatibility level of a subject.</summary>
    /// <param name="subject">The subject, or null to set the default for all subjects without their own level.</param>
    /// <param name="level">The level, or null to remove the subject's own level.</param>
    /// <param name="cancellationToken">Cancels the wait. The level may still be set.</param>
    public Task SetCompatibilityAsync(string? subject, CompatibilityLevel? level, CancellationToken cancellationToken = default) =>
        CallAsync(
            "SetCompatibility",
            new SchemasSetCompatibilityRequest { Subject = subject ?? string.Empty, Compatibility = (SchemaCompatibility)(level ?? 0) },
            SchemasSetCompatibilityResponse.Parser,
            cancellationToken
        );

    /// <summary>
    /// Sets the compatibility level of a subject. A dry run returns a plan and changes nothing. A request with a plan id applies exactly
    /// that plan. Error codes: PreconditionFailed.
    /// </summary>
    /// <param name="request">The level, with an optional dry-run flag or plan id.</param>
    /// <param name="cancellationToken">Cancels the wait. The level may still be set.</param>
    public Task<SchemasSetCompatibilityResponse> SetCompatibilityAsync(
        SchemasSetCompatibilityRequest request,
        CancellationToken cancellationToken = default
    ) => CallAsync("SetCompatibility", request, SchemasSetCompatibilityResponse.Parser, cancellationToken);

    /// <summary>
    /// Imports subjects from another registry. The schemas keep their ids and versions, so existing messages can still be decoded. Error
    /// codes: SchemaReadOnly if a subject already has schemas, SchemaIdMismatch if a different schema has one of the ids.
    /// </summary>
    /// <param name="schemas">The subject versions, including all the schemas that they reference.</param>
    /// <param name="cancellationToken">Cancels the wait. Some schemas may already be imported.</param>
    public async Task ImportAsync(IReadOnlyCollection<SchemaDescription> schemas, CancellationToken cancellationToken = default)
    {
        string[] subjects = [.. schemas.Select(static schema => schema.Subject).Distinct(StringComparer.Ordinal)];
        List<string> opened = [];
        try
        {
            foreach (string subject in subjects)
            {
                await SetModeAsync(subject, SchemaMode.Import, cancellationToken).ConfigureAwait(false);
                opened.Add(subject);
            }

            // referenced schemas have lower IDs
            foreach (SchemaDescription schema in schemas.OrderBy(static schema => schema.Id).ThenBy(static schema => schema.Version))
            {
                SchemasRegisterRequest request = new()
                {
                    Subject = schema.Subject,
                    Language = (SchemaLanguage)schema.Type,
                    Text = schema.Text,
                    References = { Links(schema.References) },
                    Id = schema.Id,
                    Version = schema.Version,
                };
                await CallAsync("Register", request, SchemasRegisterResponse.Parser, cancellationToken).ConfigureAwait(false);
            }
        }
        finally
        {
            foreach (string subject in opened)
            {
                await SetModeAsync(subject, SchemaMode.Unspecified, CancellationToken.None).ConfigureAwait(false);
            }
        }
    }

    private Task<SchemasSetModeResponse> SetModeAsync(string subject, SchemaMode mode, CancellationToken cancellationToken) =>
        CallAsync(
            "SetMode",
            new SchemasSetModeRequest { Subject = subject, Mode = mode },
            SchemasSetModeResponse.Parser,
            cancellationToken
        );

    private static IEnumerable<SchemaLink> Links(IReadOnlyList<SchemaReference>? references) =>
        (references ?? []).Select(static one => new SchemaLink
        {
            Name = one.Name,
            Subject = one.Subject,
            Version = one.Version,
        });

    private Task<TResponse> CallAsync<TResponse>(
        string method,
        IMessage request,
        MessageParser<TResponse> parser,
        CancellationToken cancellationToken
    )
        where TResponse : IMessage<TResponse> => caller.CallAsync(Service + method, request, parser, isRepeatable: true, cancellationToken);
}
