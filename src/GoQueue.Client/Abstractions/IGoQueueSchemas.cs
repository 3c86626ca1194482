using GoQueue.Core;

namespace GoQueue.Client;

/// <summary>The application-facing members of <see cref="GoQueueSchemas"/>, for dependency injection and mocks.</summary>
public interface IGoQueueSchemas
{
    /// <inheritdoc cref="GoQueueSchemas.RegisterAsync"/>
    Task<SchemaDescription> RegisterAsync(
        string subject,
        SchemaType type,
        string text,
        IReadOnlyList<SchemaReference>? references = null,
        CancellationToken cancellationToken = default
    );

    /// <inheritdoc cref="GoQueueSchemas.CheckAsync"/>
    Task<IReadOnlyList<string>> CheckAsync(
        string subject,
        SchemaType type,
        string text,
        IReadOnlyList<SchemaReference>? references = null,
        CancellationToken cancellationToken = default
    );

    /// <inheritdoc cref="GoQueueSchemas.GetAsync(int, CancellationToken)"/>
    Task<SchemaDescription> GetAsync(int id, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="GoQueueSchemas.GetAsync(string, int?, CancellationToken)"/>
    Task<SchemaDescription> GetAsync(string subject, int? version = null, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="GoQueueSchemas.ListAsync"/>
    Task<IReadOnlyList<SchemaSubjectDescription>> ListAsync(string prefix = "", CancellationToken cancellationToken = default);

    /// <inheritdoc cref="GoQueueSchemas.DeleteAsync(string, int?, bool, CancellationToken)"/>
    Task<IReadOnlyList<int>> DeleteAsync(
        string subject,
        int? version = null,
        bool isPermanent = false,
        CancellationToken cancellationToken = default
    );

    /// <inheritdoc cref="GoQueueSchemas.SetCompatibilityAsync(string?, CompatibilityLevel?, CancellationToken)"/>
    Task SetCompatibilityAsync(string? subject, CompatibilityLevel? level, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="GoQueueSchemas.ImportAsync"/>
    Task ImportAsync(IReadOnlyCollection<SchemaDescription> schemas, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="GoQueueSchemas.DeleteAsync(Contracts.V1.SchemasDeleteRequest, CancellationToken)"/>
    Task<Contracts.V1.SchemasDeleteResponse> DeleteAsync(
        Contracts.V1.SchemasDeleteRequest request,
        CancellationToken cancellationToken = default
    ) => throw MissingMember.Of(this);

    /// <inheritdoc cref="GoQueueSchemas.SetCompatibilityAsync(Contracts.V1.SchemasSetCompatibilityRequest, CancellationToken)"/>
    Task<Contracts.V1.SchemasSetCompatibilityResponse> SetCompatibilityAsync(
        Contracts.V1.SchemasSetCompatibilityRequest request,
        CancellationToken cancellationToken = default
    ) => throw MissingMember.Of(this);

    /// <inheritdoc cref="GoQueueSchemas.GetWithReferencesAsync"/>
    Task<(SchemaDescription Schema, IReadOnlyList<SchemaDescription> References)> GetWithReferencesAsync(
        int id,
        CancellationToken cancellationToken = default
    ) => throw MissingMember.Of(this);
}
