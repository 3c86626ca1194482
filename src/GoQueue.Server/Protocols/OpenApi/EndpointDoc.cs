using System.Reflection;
using GoQueue.Server.Protocols.Rest;
using V1 = GoQueue.Contracts.V1;

namespace GoQueue.Server.Protocols.OpenApi;

/// <summary>What the API description says of an endpoint beyond its route.</summary>
internal sealed record EndpointDoc(string Summary, string Description, string Tag, IReadOnlyList<Returns> Returns)
{
    private const string PlanExample = """{"id":"5f0c6e0a6a1b4d0f","changes":[{"what":"node n3","from":"online","to":"draining"}]}""";

    public IReadOnlyList<Parameter> Parameters { get; init; } = [];

    public Takes? Body { get; init; }

    /// <summary>The same of a call that can be shown before it is done (<see cref="PlannedCall"/>).</summary>
    public EndpointDoc WithPlan() => this with
    {
        Parameters =
        [
            .. Parameters,
            new Parameter("dryRun", "boolean", "Changes nothing and returns a Plan (200) with its id and the changes that the request would make.", "false"),
            new Parameter("plan", "string",
                "Executes exactly the plan with this id. Fails (412) without changes if the outcome would now differ from "
                + "the plan.", string.Empty),
        ],
        Returns =
        [
            .. Returns,
            .. Returns.Any(static one => one.Status == StatusCodes.Status200OK) ? (Returns[])[] : [new Returns(StatusCodes.Status200OK, typeof(V1.Plan), PlanExample)],
            .. Returns.Any(static one => one.Status == StatusCodes.Status412PreconditionFailed) ? (Returns[])[] : [new Returns(StatusCodes.Status412PreconditionFailed, typeof(ProblemAnswer))],
        ],
    };
}

/// <summary>A request body.</summary>
/// <param name="Example">JSON.</param>
internal sealed record Takes(Type Type, string Example);

/// <summary>One answer. Without a type it has no body.</summary>
/// <param name="Example">JSON.</param>
internal sealed record Returns(int Status, Type? Body, string? Example = null);

/// <summary>A parameter of the query or a header; those of the path come from the route.</summary>
internal sealed record Parameter(string Name, string Type, string Description, string Example, bool IsHeader = false);

internal static class EndpointDocExtensions
{
    private static readonly MethodInfo Undescribed =
        typeof(EndpointDocExtensions).GetMethod(nameof(Handle), BindingFlags.NonPublic | BindingFlags.Static) ?? throw new InvalidOperationException();

    /// <summary>The framework describes endpoints by their method; ours take the plain context, so any method of that shape will do.</summary>
    public static IEndpointConventionBuilder Documented(this IEndpointConventionBuilder endpoint, EndpointDoc doc) => endpoint.WithMetadata(doc, Undescribed, new TagsAttribute(doc.Tag)); // else it would be tagged with the name of this class

    private static void Handle(HttpContext context) => _ = context;
}
