using GoQueue.Server.Protocols.Rest;

namespace GoQueue.Server.Protocols.OpenApi;

/// <summary>Parts of OpenAPI descriptions that several features use.</summary>
internal static class CommonDocs
{
    /// <summary>The filter and pagination parameters of topic and group listings.</summary>
    public static readonly Parameter[] Pages =
    [
        new("prefix", "string", "Only names with this prefix.", "orders"),
        new("search", "string", "Only names that contain this text (case-insensitive).", "order"),
        new("pageSize", "integer", $"Page size, 1 to {NamePage.MaxSize}.", "100"),
        new("pageToken", "string", "The nextPageToken of the previous page.", "orders"),
    ];

    /// <summary>An error response with a problem document.</summary>
    public static Returns Fails(int status) => new(status, typeof(ProblemAnswer));
}
