using System.Reflection;
using GoQueue.Server.Protocols.Rest;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Protocols.OpenApi;

/// <summary>The OpenAPI metadata of an endpoint.</summary>
internal sealed record EndpointDoc(string Summary, string Description, string Tag, IReadOnlyList<Returns> Returns)
{
    private const string PlanExample = """{"id":"5f0c6e0a6a1b4d0f","changes":[{"what":"node n3","from":"online","to":"draining"}]}""";

    public IReadOnlyList<Parameter> Parameters { get; init; } = [];

    public Takes? Body { get; init; }

    /// <summary>Adds the dry-run parameters and responses (<see cref="PlannedCall"/>).</summary>
    public EndpointDoc WithPlan() =>
        this with
        {
            Parameters =
            [
                .. Parameters,
                new Parameter(
                    "dryRun",
                    "boolean",
                    "Changes nothing and returns a Plan (200) with its id and the changes that the request would make.",
                    "false"
                ),
                new Parameter(
                    "plan",
                    "string",
                    "Executes exactly the plan with this id. Fails (412) without changes if the outcome would now differ from "
                        + "the plan.",
                    string.Empty
                ),
            ],
            Returns =
            [
                .. Returns,
                .. Returns.Any(static one => one.Status == StatusCodes.Status200OK)
                    ? (Returns[])[]
                    : [new Returns(StatusCodes.Status200OK, typeof(V1.Plan), PlanExample)],
                .. Returns.Any(static one => one.Status == StatusCodes.Status412PreconditionFailed)
                    ? (Returns[])[]
                    : [new Returns(StatusCodes.Status412PreconditionFailed, typeof(ProblemAnswer))],
            ],
        };
}

/// <summary>A request body.</summary>
/// <param name="Example">An example in JSON.</param>
internal sealed record Takes(Type Type, string Example);

/// <summary>A documented response. A null type means no body.</summary>
/// <param name="Example">An example in JSON.</param>
internal sealed record Returns(int Status, Type? Body, string? Example = null);

/// <summary>A query or header parameter. Path parameters are derived from the route.</summary>
internal sealed record Parameter(string Name, string Type, string Description, string Example, bool IsHeader = false);

internal static class EndpointDocExtensions
{
    private static readonly MethodInfo Undescribed = typeof(EndpointDocExtensions).GetMethod(
        nameof(Handle),
        BindingFlags.NonPublic | BindingFlags.Static
    ) ?? throw new InvalidOperationException();

    /// <summary>
    /// Attaches OpenAPI metadata. The framework requires a handler method; all handlers take only the context, so a placeholder suffices.
    /// </summary>
    // The default tag would be the name of this class.
    public static IEndpointConventionBuilder Documented(this IEndpointConventionBuilder endpoint, EndpointDoc doc) =>
        endpoint.WithMetadata(doc, Undescribed, new TagsAttribute(doc.Tag));

    private static void Handle(HttpContext context) => _ = context;
}
