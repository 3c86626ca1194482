using System.Collections;
using System.Text.RegularExpressions;
using Google.Protobuf;
using Google.Protobuf.Collections;
using Google.Protobuf.Reflection;
using GoQueue.Core;
using GoQueue.Metadata;
using GoQueue.Metadata.Access;
using GoQueue.Metadata.Tenants;
using GoQueue.Metadata.Topics;
using GoQueue.Server.Runtime;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Security.Tenants;

/// <summary>
/// Hides the topic names of other tenants from operators and viewers of the default tenant. Cluster calls cannot omit those partitions,
/// because draining a node and waiting for replicas depend on complete lists. They show each such topic under an alias instead, a tilde
/// followed by the topic id, and accept the alias in requests.
/// </summary>
internal sealed partial class ForeignNames(MetadataImage image)
{
    private const char AliasMark = '~';

    /// <summary>Null when nothing is hidden from the caller: there are no tenants, or the caller administers the cluster.</summary>
    public static ForeignNames? For(HttpContext http)
    {
        if (http.Features.Get<Caller>() is not { User.Length: > 0, Tenant: TenantName.Default } caller)
        {
            return null;
        }

        MetadataImage image = http.RequestServices.GetRequiredService<IMetadataView>().Image;
        return
            image.Tenants.Count == 0
            || http.RequestServices.GetRequiredService<Authorizer>().Policy.IsAdmin(caller.User, caller.Roles, caller.Tenant)
            ? null
            : new ForeignNames(image);
    }

    /// <summary>Like <c>For</c>, but also returns null if the request is not a cluster call.</summary>
    public static ForeignNames? ForClusterCall(HttpContext http) =>
        http.GetEndpoint()?.Metadata.GetOrderedMetadata<NeedsAttribute>().Any(static need => need.Resource == ResourceKind.Cluster) == true
            ? For(http)
            : null;

    /// <summary>Replaces the aliases in a request by topic names. Null when it names no other tenant. Code: PermissionDenied.</summary>
    public Error? Resolve(object request)
    {
        bool isDenied = false;
        NamedFields.Translate(request, NameOf);
        if (request is V1.ListPartitionsRequest list && list.PageToken.LastIndexOf(':') is > 0 and int colon)
        {
            list.PageToken = NameOf(list.PageToken[..colon]) + list.PageToken[colon..];
        }

        return isDenied
            ? new Error(ErrorCode.PermissionDenied, "only admins may name a topic of another tenant; use its alias from the partition list")
            : null;

        string NameOf(string name)
        {
            isDenied |= image.Tenants.OwnerOf(name) != TenantName.Default;
            return !name.StartsWith(AliasMark) || !TopicId.TryParse(name[1..], out TopicId id) ? name
                : image.TryGetTopic(id, out TopicImage? topic) ? topic.Name
                : image.DeletedTopics.TryGet(id, out DeletedTopic? deleted) ? deleted.Name
                : name;
        }
    }

    /// <summary>Replaces the names in every text field of a response.</summary>
    public void Hide(IMessage message)
    {
        if (message is V1.GetDiagnosticsResponse diagnostics)
        {
            HideLines(diagnostics);
            return;
        }

        foreach (FieldDescriptor field in message.Descriptor.Fields.InFieldNumberOrder())
        {
            switch (field.Accessor.GetValue(message))
            {
                case string { Length: > 0 } text:
                    field.Accessor.SetValue(message, Hide(text));
                    break;
                case RepeatedField<string> texts:
                    for (int i = 0; i < texts.Count; i++)
                    {
                        texts[i] = Hide(texts[i]);
                    }

                    break;
                case IMessage inner:
                    Hide(inner);
                    break;
                case IList many:
                    foreach (IMessage inner in many.OfType<IMessage>())
                    {
                        Hide(inner);
                    }

                    break;
                default:
                    break;
            }
        }
    }

    public string Hide(string text) =>
        QualifiedName()
            .Replace(text, match =>
            {
                string name = match.Value;
                if (image.Tenants.OwnerOf(name) == TenantName.Default)
                {
                    return name;
                }

                // A topic of the default tenant may have the name of a tenant, and is followed by its partition.
                return image.TryGetTopic(name, out TopicImage? topic) ? $"{AliasMark}{topic.Id}"
                    : int.TryParse(TenantName.Unqualified(name), out _) && image.TryGetTopic(TenantName.Of(name)!, out _) ? name
                    : $"{AliasMark}hidden";
            });

    /// <summary>Log lines and metrics also contain groups, users and free text, so each line that mentions a tenant is omitted.</summary>
    private void HideLines(V1.GetDiagnosticsResponse diagnostics)
    {
        string[] log = [.. diagnostics.Log.Where(IsVisible)];
        diagnostics.Log.Clear();
        diagnostics.Log.AddRange(log);
        diagnostics.Metrics = string.Join('\n', diagnostics.Metrics.Split('\n').Where(IsVisible));

        bool IsVisible(string line) =>
            !TenantMention().Matches(line).Any(match => match.Value != TenantName.Default && image.Tenants.Contains(match.Value));
    }

    [GeneratedRegex(@"(?<![\w./-])[a-z0-9-]{1,32}/[\w.-]+", RegexOptions.None, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex QualifiedName();

    [GeneratedRegex("""(?<![\w.-])[a-z0-9-]{1,32}(?=/)|(?<=[Tt]enant[ =:"]{1,3})[a-z0-9-]{1,32}""", RegexOptions.None, 10_000)]
    private static partial Regex TenantMention();
}
