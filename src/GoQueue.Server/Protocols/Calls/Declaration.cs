using GoQueue.Metadata.Access;
using GoQueue.Server.Protocols.Grpc;
using GoQueue.Server.Protocols.Rest;
using GoQueue.Server.Protocols.WebConsole;
using GoQueue.Server.Security;
using Microsoft.AspNetCore.Authorization;

namespace GoQueue.Server.Protocols.Calls;

/// <summary>An entry of the <see cref="CallTable"/>. The routes of a gRPC method inherit what is declared on the method.</summary>
internal abstract class Declaration
{
    public List<object> GrpcMetadata { get; } = [];

    public List<object> RestMetadata { get; } = [];
}

/// <summary>Permissions and other properties of a call. A call that declares no permission is restricted to admins.</summary>
internal static class DeclarationExtensions
{
    /// <summary>The field with which a request message names its transaction.</summary>
    private const string TransactionField = "transaction.transactionalId";

    /// <summary>Requires a permission. A caller needs all declared permissions.</summary>
    /// <param name="names">The field that names the resources; see <see cref="NeedsAttribute"/>.</param>
    /// <param name="inRest">The route value or JSON property, if it differs from <paramref name="names"/>.</param>
    public static T Needs<T>(this T call, AccessActions action, ResourceKind resource, string? names = null, string? inRest = null)
        where T : Declaration
    {
        call.GrpcMetadata.Add(new NeedsAttribute(action, resource, names));
        call.RestMetadata.Add(new NeedsAttribute(action, resource, inRest ?? names));
        return call;
    }

    /// <summary>Requires permission to use the transaction that the request names.</summary>
    public static T NeedsTransaction<T>(this T call)
        where T : Declaration => call.Needs(AccessActions.Publish, ResourceKind.Transaction, TransactionField, inRest: "transactionalId");

    /// <summary>Like <see cref="NeedsTransaction"/>, for a call whose REST route has no transaction field.</summary>
    public static T NeedsTransactionInGrpc<T>(this T call)
        where T : GrpcCall
    {
        call.GrpcMetadata.Add(new NeedsAttribute(AccessActions.Publish, ResourceKind.Transaction, TransactionField));
        return call;
    }

    /// <inheritdoc cref="NeedsAdminAttribute"/>
    public static T NeedsAdmin<T>(this T call)
        where T : Declaration => call.With(new NeedsAdminAttribute());

    /// <inheritdoc cref="NeedsNoRightAttribute"/>
    public static T NeedsNoRight<T>(this T call)
        where T : Declaration => call.With(new NeedsNoRightAttribute());

    /// <summary>Accepts requests without a credential.</summary>
    public static T Anonymous<T>(this T call)
        where T : Declaration => call.With(new AllowAnonymousAttribute());

    /// <inheritdoc cref="AuditedAttribute"/>
    public static T Audited<T>(this T call, bool isFrequent = false)
        where T : Declaration => call.With(new AuditedAttribute(isFrequent));

    /// <inheritdoc cref="PublishesAttribute"/>
    public static T Publishes<T>(this T call)
        where T : Declaration => call.With(new PublishesAttribute());

    /// <inheritdoc cref="ChangesNothingAttribute"/>
    public static T ChangesNothing<T>(this T call)
        where T : Declaration => call.With(new ChangesNothingAttribute());

    /// <inheritdoc cref="CancelOnShutdownAttribute"/>
    public static T EndsWithTheNode<T>(this T call)
        where T : GrpcCall => call.With(new CancelOnShutdownAttribute());

    /// <summary>The route reads <c>?dryRun</c> itself and has no plan ids. Other calls get both through <c>IPlannedRequest</c>.</summary>
    public static T AcceptsDryRunOnly<T>(this T route)
        where T : RestRoute => route.With(PlanSupport.DryRunOnly);

    private static T With<T>(this T call, object metadata)
        where T : Declaration
    {
        call.GrpcMetadata.Add(metadata);
        call.RestMetadata.Add(metadata);
        return call;
    }
}
