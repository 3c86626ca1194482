using GoQueue.Core;
using GoQueue.Metadata.Access;
using GoQueue.Server.Security;

namespace GoQueue.Server.Protocols.Calls;

/// <summary>Authorizes the resources that a call affects although its request does not name them, and then runs the handler.</summary>
internal sealed class EffectGuard<TRequest, TResponse>(CallHandler<TRequest, TResponse> handler)
    where TRequest : class
{
    /// <summary>The metadata of the gRPC method, which is complete before the first request.</summary>
    public IReadOnlyList<object> Declared { get; set; } = [];

    /// <summary>The request fields that name a group which the call changes as a whole.</summary>
    private string[] ChangedGroups =>
        field ??= Declared.OfType<NeedsAttribute>().Any(static need => need.Resource == ResourceKind.Topic)
            ? []
            :
            [
                .. Declared
                    .OfType<NeedsAttribute>()
                    .Where(static need => need is { Resource: ResourceKind.Group, Action: AccessActions.Alter or AccessActions.Delete })
                    .Select(static need => need.Names),
            ];

    public ValueTask<Result<TResponse>> HandleAsync(TRequest request, HttpContext http, CancellationToken cancellationToken) =>
        ChangedGroups.Length == 0 ? handler(request, http, cancellationToken) : ChangeGroupsAsync(request, http, cancellationToken);

    private async ValueTask<Result<TResponse>> ChangeGroupsAsync(TRequest request, HttpContext http, CancellationToken cancellationToken)
    {
        GroupAccess access = http.RequestServices.GetRequiredService<GroupAccess>();
        foreach (string group in ChangedGroups.SelectMany(names => BodyResourceNames.Find(request, names)))
        {
            if (await access.AuthorizeChangeAsync(http, group, cancellationToken) is { } denied)
            {
                return denied;
            }
        }

        return await handler(request, http, cancellationToken);
    }
}
